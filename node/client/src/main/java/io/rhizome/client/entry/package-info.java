// SPDX-License-Identifier: Apache-2.0
/**
 * The choice of an entry node for clients that move. {@code rhizome connect} and {@code
 * RhizomeClient} are built on it. It may change between releases.
 *
 * <p>Start reading at the state machine {@link io.rhizome.client.entry.EntryChoice}. {@link
 * io.rhizome.client.entry.EntryDriver} gives it a clock and connections, and {@link
 * io.rhizome.client.entry.RoamingRequest} takes one request from entry to entry. Depends on {@code
 * calls}.
 *
 * <p>A request of a client that moves: {@code LocalEndpoint} -> {@code PassedRequest} (in Java,
 * {@code RoamingCall}) -> {@code RoamingRequest} -> {@code EntryDriver} -> {@code EntryChoice}; its
 * probes go {@code EntryLink} -> {@code EntriesFeature}.
 */
@NullMarked
package io.rhizome.client.entry;

import org.jspecify.annotations.NullMarked;
