// SPDX-License-Identifier: Apache-2.0
/** Tests of the calculations of {@code deploy/bench faults}. */
@NullMarked
package io.rhizome.it.bench.faults;

import org.jspecify.annotations.NullMarked;
