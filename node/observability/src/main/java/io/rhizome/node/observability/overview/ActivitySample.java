// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.v1.NodeActivity;
import java.util.Map;

/**
 * A reading of this node's gauges and cumulative counters.
 *
 * @param gauges the report without rates, links and models
 * @param failedClients the requests that entered the mesh here and failed
 */
public record ActivitySample(
    NodeActivity gauges, long failedClients, Map<NodeId, Link> links, Map<ModelKey, Model> models) {
  /** The round-trip time to a peer, and the requests forwarded to it since node start. */
  public record Link(long rttMicros, long requests) {}

  /** The requests of a model version since node start. */
  public record Model(long succeeded, long failed, long succeededNanos) {
    static final Model UNUSED = new Model(0, 0, 0);
  }
}
