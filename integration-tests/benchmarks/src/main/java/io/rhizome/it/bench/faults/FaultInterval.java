// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

/**
 * The interval affected by a fault, in {@link System#nanoTime()} values.
 *
 * @param from the time just before the fault was injected
 * @param to the time at which the mesh had recovered
 */
record FaultInterval(long from, long to) {}
