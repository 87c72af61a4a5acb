// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.versions;

import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * The manifest that each version number stands for. Pushes on both sides of a partition can give
 * one number to two manifests. One that is served then overrules one that is only stored, and
 * otherwise the greater digest wins. Nodes that see the same copies agree. Immutable.
 */
public final class VersionManifests {
  private static final Comparator<Residency> PRECEDENCE =
      Comparator.comparing((Residency held) -> held.state().isServed())
          .thenComparing(Residency::manifest);

  private final Map<VersionKey, Residency> chosen = new HashMap<>();

  /** Chooses among these copies. The models of engines have no manifests, and are left out. */
  public VersionManifests(Stream<Residency> copies) {
    copies
        .filter(held -> !EngineResidency.isEngineModel(held))
        .forEach(held -> chosen.merge(key(held), held, BinaryOperator.maxBy(PRECEDENCE)));
  }

  /** The digest that a version stands for; empty if no copy has the version. */
  public Optional<String> manifest(String model, long version) {
    return Optional.ofNullable(chosen.get(new VersionKey(model, version))).map(Residency::manifest);
  }

  /** True if the copy's version number stands for another manifest. */
  public boolean isOverruled(Residency held) {
    Residency winner = chosen.get(key(held));
    return winner != null
        && !winner.manifest().equals(held.manifest())
        && !EngineResidency.isEngineModel(held);
  }

  private static VersionKey key(Residency held) {
    return new VersionKey(held.model(), held.version());
  }
}
