// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

/**
 * The current path from this node to a member, updated within a second from probes and traffic.
 * Used to route around a member, never to declare it dead.
 */
public sealed interface Reachability {
  /** The member answers this node directly. */
  record Direct() implements Reachability {}

  /** The member answers only through a relay. */
  record Via(NodeId relay) implements Reachability {}

  /** The member answers neither direct nor indirect probes. */
  record None() implements Reachability {}

  /** The one {@link Direct}. */
  Reachability DIRECT = new Direct();

  /** The one {@link None}. */
  Reachability NONE = new None();
}
