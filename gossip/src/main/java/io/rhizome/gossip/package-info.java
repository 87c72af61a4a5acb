// SPDX-License-Identifier: Apache-2.0
/**
 * Membership, failure detection and the state that each node advertises.
 *
 * <p>Start with {@code Swim}, the protocol's state machine, then {@link
 * io.rhizome.gossip.MembershipView}, the snapshot that the rest of the node uses. Imports only the
 * JDK, JSpecify and Netty's primitive maps; time, randomness and IO are passed in. Sockets, threads
 * and ciphers are in {@code io.rhizome.gossip.transport}.
 */
@NullMarked
package io.rhizome.gossip;

import org.jspecify.annotations.NullMarked;
