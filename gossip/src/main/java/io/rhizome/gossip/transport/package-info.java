// SPDX-License-Identifier: Apache-2.0
/**
 * Gossip on a real network: the thread, the clock, the socket and the ciphers behind {@link
 * io.rhizome.gossip.swim.Swim}.
 *
 * <p>A packet's way in: {@code UdpTransport} -> {@code PacketSeal} -> {@code GossipCodec} -> {@code
 * Swim}; start reading at {@link io.rhizome.gossip.transport.GossipLoop}. May use Netty, SLF4J and
 * Bouncy Castle.
 */
@NullMarked
package io.rhizome.gossip.transport;

import org.jspecify.annotations.NullMarked;
