// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.simulator.link.Carrier;
import java.util.function.Function;

/**
 * The clock and the network that all nodes of a run share.
 *
 * @param nodes finds the latest instance of a node
 */
public record Fabric(
    VirtualTime time, EventQueue events, Carrier carrier, Function<NodeId, RequestNode> nodes) {
  RequestNode node(NodeId id) {
    return nodes.apply(id);
  }
}
