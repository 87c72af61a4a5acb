// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.rollout;

import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.mesh.v1.RolloutStates;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The progress of all rollouts on this node's disk. Blocks; not thread-safe. */
final class RolloutFile {
  private static final Logger log = LoggerFactory.getLogger(RolloutFile.class);

  private final Path path;
  private final Map<RolloutDocument.Id, RolloutState> states = new LinkedHashMap<>();
  private Map<RolloutDocument.Id, RolloutState> written;

  RolloutFile(Path path) {
    this.path = path;
    try {
      if (Files.exists(path)) {
        RolloutStates.parseFrom(Files.readAllBytes(path)).getRolloutsList().forEach(this::put);
      }
    } catch (IOException e) {
      log.warn(
          "cannot read {}; other nodes will supply the state of rollouts: {}",
          path,
          e.getMessage());
    }
    written = Map.copyOf(states);
  }

  Optional<RolloutState> get(RolloutDocument.Id id) {
    return Optional.ofNullable(states.get(id));
  }

  /** The state of the latest revision before that one. */
  Optional<RolloutState> before(RolloutDocument.Id id) {
    return states.values().stream()
        .filter(state -> state.getModel().equals(id.model()) && state.getRevision() < id.revision())
        .max(Comparator.comparingLong(RolloutState::getRevision));
  }

  void put(RolloutState state) {
    states.put(RolloutDocument.Id.of(state), state.toBuilder().clearSamples().build());
  }

  /** Forgets replaced documents. Later revisions stay, because policy may lag after a restart. */
  void retain(Set<RolloutDocument.Id> current, long policyVersion) {
    states.keySet().removeIf(id -> id.revision() <= policyVersion && !current.contains(id));
  }

  /** Forces any changes to disk. */
  void flush() throws IOException {
    if (!states.equals(written)) {
      DurableFiles.replace(
          path, RolloutStates.newBuilder().addAllRollouts(states.values()).build().toByteArray());
      written = Map.copyOf(states);
    }
  }
}
