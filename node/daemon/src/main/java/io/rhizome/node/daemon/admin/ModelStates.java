// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.ModelSummary;
import io.rhizome.v1.NodeInfo;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/** Names the states of copies and of models for people. */
final class ModelStates {
  /** The states of a copy, the best first. A model has the state of its best copy. */
  private enum State {
    READY("ready", "ready"),
    IDLE("idle", "idle"),
    PAUSED("paused", "paused"),
    STORED("stored", "not loaded"),
    ENGINE_AWAY("engine unavailable", "engine unavailable"),
    NODE_AWAY("away", "down");

    final String ofCopy;
    final String ofModel;

    State(String ofCopy, String ofModel) {
      this.ofCopy = ofCopy;
      this.ofModel = ofModel;
    }
  }

  private ModelStates() {}

  static boolean isReady(ModelHeld held) {
    return held.getState().equals("READY");
  }

  /** True if the copy is loaded, or loads for the next request. */
  static boolean isServed(NodeInfo node, ModelHeld held) {
    State state = stateOf(node, held);
    return state == State.READY || state == State.IDLE;
  }

  static boolean isUp(NodeInfo node) {
    return node.getStatus().equals("ALIVE") || node.getStatus().equals("SUSPECT");
  }

  private static State stateOf(NodeInfo node, ModelHeld held) {
    if (!isUp(node)) {
      return State.NODE_AWAY;
    }
    if (node.containsLabels("paused")) {
      return State.PAUSED;
    }
    if (held.getState().equals("STORED")) {
      return EngineResidency.isEngineManifest(held.getManifestId())
          ? State.ENGINE_AWAY
          : State.STORED;
    }
    return isReady(held) ? State.READY : State.IDLE;
  }

  static List<NodeInfo> addTo(List<NodeInfo> nodes) {
    return nodes.stream().map(ModelStates::addToNode).toList();
  }

  private static NodeInfo addToNode(NodeInfo node) {
    NodeInfo.Builder shown = node.toBuilder();
    shown
        .getModelsBuilderList()
        .forEach(held -> held.setShownState(stateOf(node, held.build()).ofCopy));
    return shown.build();
  }

  static List<ModelSummary> summarize(
      List<NodeInfo> nodes, ModelNames names, Set<String> shortModels) {
    SortedMap<String, State> best = new TreeMap<>();
    for (NodeInfo node : nodes) {
      for (ModelHeld held : node.getModelsList()) {
        best.merge(
            held.getName(), stateOf(node, held), BinaryOperator.minBy(Comparator.naturalOrder()));
      }
    }
    return best.entrySet().stream()
        .map(model -> summarize(model.getKey(), model.getValue(), names, shortModels))
        .toList();
  }

  private static ModelSummary summarize(
      String model, State state, ModelNames names, Set<String> shortModels) {
    boolean isShort = state == State.READY && shortModels.contains(model);
    ModelNames.Target current = names.current(model, 0);
    ModelSummary.Builder summary =
        ModelSummary.newBuilder()
            .setName(model)
            .setState(isShort ? "short of copies" : state.ofModel)
            .setCurrentVersion(current.model().equals(model) ? current.version() : 0)
            .addAllFallbacks(names.fallback(model).models());
    long waiting = names.isSetByPolicy(model) ? 0 : names.versions().waiting(model);
    if (waiting > 0) {
      summary.setWaitingVersion(waiting).setNeededCopies(neededCopies(model, names));
    }
    return summary.build();
  }

  /** Returns the copies with which a pushed version takes over the name. */
  static int neededCopies(String model, ModelNames names) {
    return (int) (names.versions().replacedCopies(model) / 2 + 1);
  }
}
