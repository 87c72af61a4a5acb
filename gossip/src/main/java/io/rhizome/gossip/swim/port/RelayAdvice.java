// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.port;

import io.rhizome.gossip.NodeId;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * What the driver knows about this node's need for relays, and gossip cannot see.
 *
 * @param unreachable true if a peer tried to connect to this node and failed
 * @param restricted the members through which policy may forbid data that it allows on this node
 */
public record RelayAdvice(boolean unreachable, Set<NodeId> restricted) {
  /** Leaves every decision to gossip. */
  public static final RelayAdvice NONE = new RelayAdvice(false, new TreeSet<>());

  public RelayAdvice {
    restricted = Collections.unmodifiableSet(new TreeSet<>(restricted));
  }
}
