// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.EngineResidency;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;

/** Maps each model to its {@link LoadDomain}. Thread-safe. */
final class LoadDomains {
  private final LoadDomain nodes;
  private final Function<String, LoadDomain> engines;
  private final ConcurrentMap<String, LoadDomain> byModel = new ConcurrentHashMap<>();

  /** The manifests of stored models that got streams. Gossip does not name their engine. */
  private final Set<String> streamedManifests = new HashSet<>();

  private long seenVersion = -1;

  /**
   * Creates the mapping.
   *
   * @param nodes the domain of the nodes' own executors
   * @param engines creates the domain of an engine model
   */
  LoadDomains(LoadDomain nodes, Function<String, LoadDomain> engines) {
    this.nodes = nodes;
    this.engines = engines;
  }

  /** The domain of the requests for a model. */
  LoadDomain of(String model) {
    return byModel.getOrDefault(model, nodes);
  }

  /** Returns whether engines answer the requests for a model. */
  boolean isOfEngines(String model) {
    return byModel.containsKey(model);
  }

  /** Gives a stored language model a domain of its own, from its first stream on. */
  void onStream(String model, MembershipView members) {
    if (!isOfEngines(model)) {
      members.models().filter(held -> held.model().equals(model)).forEach(this::addStreamed);
    }
  }

  private synchronized void addStreamed(Residency held) {
    streamedManifests.add(held.manifest());
    byModel.computeIfAbsent(held.model(), engines);
  }

  /** Applies membership changes and sends due probes. Never call it concurrently. */
  void tick(MembershipView members) {
    if (members.version() != seenVersion) {
      seenVersion = members.version();
      updateDomains(members);
      byModel.values().forEach(domain -> domain.peers().retain(members.members().keySet()));
    }
    nodes.probes().tick();
    byModel.values().forEach(domain -> domain.probes().tick());
  }

  boolean hasProbeDueBefore(long nanos) {
    return nodes.peers().hasProbeDueBefore(nanos)
        || byModel.values().stream().anyMatch(domain -> domain.peers().hasProbeDueBefore(nanos));
  }

  private synchronized void updateDomains(MembershipView members) {
    Set<String> manifests = new HashSet<>();
    Set<String> models = new HashSet<>();
    for (Member member : members.members().values()) {
      for (Residency held : member.state().models()) {
        if (EngineResidency.isEngineModel(held) || streamedManifests.contains(held.manifest())) {
          models.add(held.model());
          manifests.add(held.manifest());
        }
      }
    }
    streamedManifests.retainAll(manifests);
    byModel.keySet().retainAll(models);
    models.forEach(model -> byModel.computeIfAbsent(model, engines));
  }
}
