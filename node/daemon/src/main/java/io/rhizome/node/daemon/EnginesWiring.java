// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.node.engines.EnginesFeature;
import io.rhizome.node.engines.ollama.OllamaFeature;
import io.rhizome.node.models.placement.PlacementFeature;

/** Wires the features that manage attached engines and Ollama's models. */
final class EnginesWiring {
  final EnginesFeature attached;
  final OllamaFeature ollama;

  EnginesWiring(
      ClusterWiring cluster,
      PolicyWiring policy,
      ServingWiring requests,
      PlacementFeature placement) {
    attached =
        new EnginesFeature(
            cluster.self,
            cluster.config,
            requests.engines,
            cluster.events,
            cluster.runtime,
            cluster.shutdown,
            cluster.blocking);
    ollama =
        new OllamaFeature(
            requests.engines,
            placement,
            requests.local.models(),
            cluster.membership,
            cluster.enrolled,
            cluster.channels,
            policy.routing,
            cluster.loops,
            cluster.runtime,
            cluster.shutdown,
            cluster.blocking);
  }
}
