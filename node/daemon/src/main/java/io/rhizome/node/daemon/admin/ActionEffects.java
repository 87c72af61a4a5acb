// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.rhizome.node.base.text.Names;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.v1.ActionPreview;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Says what an operator's action on one node would do to the models of the mesh.
 *
 * @param all all nodes, with that one
 * @param fallbacks gives the models that may answer in place of one
 */
record ActionEffects(NodeInfo node, List<NodeInfo> all, Function<String, List<String>> fallbacks) {
  private static final int MAX_NAMES = 5;

  ActionPreview ofPause() {
    return preview(describeUnserved(held -> true, held -> false));
  }

  /** Previews that these models leave the node's engines. */
  ActionPreview ofDetach(Collection<String> models) {
    return preview(describeUnserved(held -> models.contains(held.getName()), held -> false));
  }

  /**
   * Previews the deletion of models, by their names in the mesh or in their engine. A node refuses
   * to delete a pushed model that it serves, so that loses nothing.
   *
   * @param version 0 for all
   */
  ActionPreview ofDelete(Collection<String> models, long version) {
    return ofLoss(
        held ->
            (models.contains(held.getName()) || models.contains(held.getOwnName()))
                && (version == 0 || held.getVersion() == version)
                && (isOfEngine(held) || !ModelStates.isServed(node, held)),
        "");
  }

  ActionPreview ofRemoval() {
    return ofLoss(
        held -> true, " `rhizome node retire %s` moves stored ones first.".formatted(nameOf(node)));
  }

  /**
   * Previews the unload of a stored model.
   *
   * @param version 0 for all
   * @param withdrawn the versions whose copies placement then unloads from all other nodes too
   */
  ActionPreview ofUnload(String model, long version, Collection<Long> withdrawn) {
    Predicate<ModelHeld> ofModel = held -> held.getName().equals(model) && !isOfEngine(held);
    Predicate<ModelHeld> goesElsewhere = ofModel.and(held -> withdrawn.contains(held.getVersion()));
    List<NodeInfo> losers =
        others()
            .filter(other -> served(other).anyMatch(goesElsewhere))
            .sorted(
                Comparator.comparing(
                    other -> served(other).filter(goesElsewhere).noneMatch(ModelStates::isReady)))
            .toList();
    ActionPreview.Builder preview = ActionPreview.newBuilder();
    if (!losers.isEmpty()) {
      NodeInfo keeper = losers.get(0);
      preview
          .setKeeperId(keeper.getNodeId())
          .setKeeperName(nameOf(keeper))
          .addWarnings(
              "This is the last pinned copy of %s, so placement also unloads its copies on %s. A load there pins the copy, which then stays."
                  .formatted(
                      model,
                      Names.some(losers.stream().map(ActionEffects::nameOf).toList(), MAX_NAMES)));
    }
    Predicate<ModelHeld> goes = ofModel.and(held -> version == 0 || held.getVersion() == version);
    return preview.addAllWarnings(describeUnserved(goes, goesElsewhere)).build();
  }

  /** Describes a pause in force. The node advertises all its models as stored, of any version. */
  ActionPreview ofPaused() {
    List<ModelHeld> staying = others().flatMap(ActionEffects::served).toList();
    return preview(
        node.getModelsList().stream()
            .filter(
                held -> staying.stream().noneMatch(copy -> copy.getName().equals(held.getName())))
            .map(held ->
                "No other node serves %s. %s"
                    .formatted(shownName(held), consequence(held, staying)))
            .distinct()
            .toList());
  }

  private ActionPreview ofLoss(Predicate<ModelHeld> goes, String remedyForStored) {
    List<String> warnings = new ArrayList<>(describeUnserved(goes, held -> false));
    List<ModelHeld> going = node.getModelsList().stream().filter(goes).toList();
    List<ModelHeld> only = going.stream().filter(held -> keepersOf(held).isEmpty()).toList();
    if (!only.isEmpty()) {
      warnings.add(
          "No other node has the files of %s.%s"
              .formatted(
                  Names.some(only.stream().map(ActionEffects::describe).toList(), MAX_NAMES),
                  only.stream().allMatch(ActionEffects::isOfEngine) ? "" : remedyForStored));
    }
    List<String> onlyAway =
        going.stream()
            .filter(held -> !only.contains(held))
            .filter(held -> keepersOf(held).stream().noneMatch(ModelStates::isUp))
            .map(ActionEffects::describe)
            .toList();
    if (!onlyAway.isEmpty()) {
      warnings.add(
          "Only nodes that are away have other copies of %s."
              .formatted(Names.some(onlyAway, MAX_NAMES)));
    }
    return preview(warnings);
  }

  private List<NodeInfo> keepersOf(ModelHeld held) {
    return others()
        .filter(other -> other.getModelsList().stream().anyMatch(copy -> isSame(copy, held)))
        .toList();
  }

  /** Describes the versions that no node serves once these copies of this node and others go. */
  private List<String> describeUnserved(
      Predicate<ModelHeld> goes, Predicate<ModelHeld> goesElsewhere) {
    List<ModelHeld> staying =
        Stream.concat(
                served(node).filter(goes.negate()),
                others().flatMap(ActionEffects::served).filter(goesElsewhere.negate()))
            .toList();
    return served(node)
        .filter(goes)
        .filter(held -> staying.stream().noneMatch(copy -> isSame(copy, held)))
        .map(held ->
            "No node will serve %s. %s".formatted(describe(held), consequence(held, staying)))
        .distinct()
        .toList();
  }

  private String consequence(ModelHeld held, List<ModelHeld> staying) {
    Predicate<String> isServed =
        model -> staying.stream().anyMatch(copy -> copy.getName().equals(model));
    if (isServed.test(held.getName())) {
      return "Requests for that version will fail.";
    }
    return fallbacks.apply(held.getName()).stream()
        .filter(isServed)
        .findFirst()
        .map("Its requests will fall back to %s."::formatted)
        .orElse("Its requests will fail.");
  }

  private Stream<NodeInfo> others() {
    return all.stream().filter(other -> !other.getNodeId().equals(node.getNodeId()));
  }

  private static Stream<ModelHeld> served(NodeInfo holder) {
    return holder.getModelsList().stream().filter(held -> ModelStates.isServed(holder, held));
  }

  private static boolean isSame(ModelHeld some, ModelHeld other) {
    return some.getName().equals(other.getName()) && some.getVersion() == other.getVersion();
  }

  private static boolean isOfEngine(ModelHeld held) {
    return EngineResidency.isEngineManifest(held.getManifestId());
  }

  private static String describe(ModelHeld held) {
    return isOfEngine(held) ? shownName(held) : held.getName() + " version " + held.getVersion();
  }

  private static String shownName(ModelHeld held) {
    return held.getOwnName().isEmpty() ? held.getName() : held.getOwnName();
  }

  private static String nameOf(NodeInfo node) {
    return node.getLabelsOrDefault("name", node.getNodeId());
  }

  private static ActionPreview preview(List<String> warnings) {
    return ActionPreview.newBuilder().addAllWarnings(warnings).build();
  }
}
