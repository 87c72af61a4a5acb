// SPDX-License-Identifier: Apache-2.0
/** Tests of the choice of contexts. */
@NullMarked
package io.rhizome.node.engines.context;

import org.jspecify.annotations.NullMarked;
