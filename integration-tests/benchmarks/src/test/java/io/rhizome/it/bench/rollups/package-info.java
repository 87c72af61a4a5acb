// SPDX-License-Identifier: Apache-2.0
/** Tests of the roll-ups under virtual time. */
@NullMarked
package io.rhizome.it.bench.rollups;

import org.jspecify.annotations.NullMarked;
