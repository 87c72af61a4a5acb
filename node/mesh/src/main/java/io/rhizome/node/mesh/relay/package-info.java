// SPDX-License-Identifier: Apache-2.0
/**
 * Reaches nodes behind a NAT or a broken link through a third node. Start reading at {@code
 * Relays}. A call's {@code RelayRule}, from {@code PolicyRouting}, says which nodes may carry it.
 *
 * <p>A call to a node behind a NAT: {@code MeshChannels} -> {@code FailoverCall} -> {@code
 * CallPaths} -> the relay's {@code RelayService} -> {@code Circuits}, which sends a ticket over
 * {@code GossipStreams}; the node's {@code MeshServer} then dials the relay, where {@code
 * TicketReader} -> {@code CircuitEnd}.
 *
 * <p>A call around a broken link takes the same steps, once {@code PathTable} has found a relay
 * that works. {@code BrokenLinks} reports the problem.
 */
@NullMarked
package io.rhizome.node.mesh.relay;

import org.jspecify.annotations.NullMarked;
