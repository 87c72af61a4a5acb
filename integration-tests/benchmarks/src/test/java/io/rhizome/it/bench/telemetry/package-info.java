// SPDX-License-Identifier: Apache-2.0
/** Tests of the simulations of the benchmark {@code telemetry}. */
@NullMarked
package io.rhizome.it.bench.telemetry;

import org.jspecify.annotations.NullMarked;
