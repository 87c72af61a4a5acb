// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench faults} measures requests to an entry node while the two holders are killed,
 * suspended, cut off, restarted or overloaded.
 *
 * <p>The nodes are real processes, called through the public API. Faults are injected externally
 * with signals, network namespaces and a library that slows the executor threads. Start reading at
 * {@link io.rhizome.it.bench.faults.FaultsBench}, then {@link
 * io.rhizome.it.bench.faults.OutageRow}.
 */
@NullMarked
package io.rhizome.it.bench.faults;

import org.jspecify.annotations.NullMarked;
