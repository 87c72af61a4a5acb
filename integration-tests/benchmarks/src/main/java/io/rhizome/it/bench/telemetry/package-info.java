// SPDX-License-Identifier: Apache-2.0
/**
 * The benchmark {@code telemetry}: roll-ups, alerts and drift, in virtual time and on the wide-area
 * test bed. Depends on the harness and on the simulation of roll-ups. Start reading at {@link
 * io.rhizome.it.bench.telemetry.TelemetryBench}.
 */
@NullMarked
package io.rhizome.it.bench.telemetry;

import org.jspecify.annotations.NullMarked;
