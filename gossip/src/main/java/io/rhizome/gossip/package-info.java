// SPDX-License-Identifier: Apache-2.0
/**
 * The membership of a mesh, as the rest of a node and its routers see it: nodes, their addresses
 * and the state that they advertise. Start at {@link io.rhizome.gossip.MembershipView}. The
 * protocol is in {@code swim}; its sockets, threads and ciphers are in {@code transport}. Imports
 * only the JDK, JSpecify and Guava's base 32.
 *
 * <p>A packet: {@code UdpTransport} -> {@code GossipLoop}, which calls {@code PacketSeal}, {@code
 * GossipCodec} and {@code Swim} in turn. {@code PairKeys} gives each pair of nodes its keys. {@code
 * Swim} updates the {@code MemberTable} and provides the {@code MembershipView}.
 */
@NullMarked
package io.rhizome.gossip;

import org.jspecify.annotations.NullMarked;
