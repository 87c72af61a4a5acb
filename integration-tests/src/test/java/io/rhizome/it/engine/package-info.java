// SPDX-License-Identifier: Apache-2.0
/** Tests of nodes with real and mock engines, and of the mock engine itself. */
@NullMarked
package io.rhizome.it.engine;

import org.jspecify.annotations.NullMarked;
