// SPDX-License-Identifier: Apache-2.0
/** Tests of the idle benchmark's own logic. */
@NullMarked
package io.rhizome.it.bench.idle;

import org.jspecify.annotations.NullMarked;
