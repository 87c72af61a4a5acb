// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.decisions.NameVersions;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.storage.Retention;
import io.rhizome.scheduler.storage.Retention.ModelState;
import io.rhizome.scheduler.storage.Retention.StoredVersion;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** Applies {@link Retention} to this node's store. Thread-safe; does not block. */
final class OldVersions {
  private final Models models;
  private final LivePlacementPolicy policy;
  private final PolicyStore store;
  private final Supplier<MembershipView> membership;
  private final Function<String, Holders> holders;
  private volatile NamedVersions named = new NamedVersions(-1, Map.of());

  /** The versions that one version of policy names, by model. */
  private record NamedVersions(long policyVersion, Map<String, Set<Long>> byModel) {}

  OldVersions(
      Models models,
      LivePlacementPolicy policy,
      PolicyStore store,
      Supplier<MembershipView> membership,
      Function<String, Holders> holders) {
    this.models = models;
    this.policy = policy;
    this.store = store;
    this.membership = membership;
    this.holders = holders;
  }

  /**
   * Lists the versions that may be deleted, oldest first.
   *
   * @param byHand true to include the models for which no Placement has {@code keepVersions}
   */
  List<Digest> expendable(boolean byHand) {
    List<StoredVersion<Digest>> stored = new ArrayList<>();
    Map<String, ModelState> states = new HashMap<>();
    for (Residency held : models.resident()) {
      OptionalInt keep = policy.keptVersions(held.model());
      if (byHand || keep.isPresent()) {
        Digest id = Digest.parse(held.manifest());
        stored.add(new StoredVersion<>(id, held.model(), held.version(), use(held, id)));
        states.computeIfAbsent(
            held.model(), model -> state(model, keep.orElse(Retention.MIN_KEPT)));
      }
    }
    return Retention.expendable(stored, states);
  }

  /** Returns whether another living node has a version. One that retires may rely on this copy. */
  boolean isHeldElsewhere(Manifest version) {
    MembershipView view = membership.get();
    return holders.apply(version.name()).all(version.version()).stream()
        .filter(node -> view.member(node).filter(NodeAdvertisement::isRetiring).isEmpty())
        .anyMatch(node -> !node.equals(view.self()));
  }

  private Retention.Use use(Residency held, Digest id) {
    if (!held.state().isServed()) {
      return Retention.Use.STORED;
    }
    return models.isOnlyPushed(id) ? Retention.Use.PUSHED : Retention.Use.NEEDED;
  }

  private ModelState state(String model, int keep) {
    Holders held = holders.apply(model);
    NodeId self = membership.get().self();
    Set<Long> servedElsewhere = new HashSet<>();
    held.serving()
        .forEach((version, nodes) -> {
          if (!nodes.equals(List.of(self))) {
            servedElsewhere.add(version);
          }
        });
    NameVersions versions = policy.versions();
    Set<Long> current =
        new HashSet<>(
            List.of(versions.decided(model), versions.used(model), versions.waiting(model)));
    if (versions.decided(model) == 0 && !held.serving().isEmpty()) {
      current.add(held.serving().firstKey());
    }
    return new ModelState(
        keep, held.versions(), current, named().getOrDefault(model, Set.of()), servedElsewhere);
  }

  private Map<String, Set<Long>> named() {
    PolicySnapshot snapshot = store.snapshot();
    NamedVersions known = named;
    if (known.policyVersion() != snapshot.version()) {
      Map<String, Set<Long>> byModel = new HashMap<>();
      for (Kind kind : List.of(Kind.MODEL, Kind.ROLLOUT)) {
        for (Resource resource : snapshot.list(kind.text()).values()) {
          JsonNode spec = PlacementDocuments.json(resource.body());
          Set<Long> versions =
              byModel.computeIfAbsent(
                  spec.path("model").asText(resource.key().name()), first -> new HashSet<>());
          spec.path("versions").forEach(version -> versions.add(version.asLong()));
          versions.add(spec.path("from").asLong());
          versions.add(spec.path("to").asLong());
        }
      }
      known = new NamedVersions(snapshot.version(), byModel);
      named = known;
    }
    return known.byModel();
  }
}
