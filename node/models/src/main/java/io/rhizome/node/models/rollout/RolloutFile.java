// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.mesh.v1.RolloutStates;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The progress of all rollouts on this node's disk. Blocks; not thread-safe. */
final class RolloutFile {
  private static final StateFormat<RolloutStates> FORMAT =
      StateFormat.fetched(NodeFiles.codecOf(RolloutStates.parser()));

  private final StateFile<RolloutStates> file;
  private final Map<RolloutDocument.Id, RolloutState> states = new LinkedHashMap<>();
  private Map<RolloutDocument.Id, RolloutState> written;

  RolloutFile(StateDirectory state) {
    file = state.file("rollouts", FORMAT);
    file.read().ifPresent(stored -> stored.getRolloutsList().forEach(this::put));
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
      file.write(RolloutStates.newBuilder().addAllRollouts(states.values()).build());
      written = Map.copyOf(states);
    }
  }
}
