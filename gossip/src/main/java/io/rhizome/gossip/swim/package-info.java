// SPDX-License-Identifier: Apache-2.0
/**
 * The membership protocol: SWIM with Lifeguard's refinements, and signed records of each node's
 * state. Start at {@link io.rhizome.gossip.swim.Swim}, the state machine; all other classes are its
 * parts. Imports only {@code io.rhizome.gossip}, the JDK, JSpecify and Netty's primitive maps.
 * Time, randomness and IO are passed in.
 */
@NullMarked
package io.rhizome.gossip.swim;

import org.jspecify.annotations.NullMarked;
