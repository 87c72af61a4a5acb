// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.node.policy.resources.RolloutSpec;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.rollout.RolloutProgress.Phase;
import io.rhizome.text.InputException;
import io.rhizome.text.Suggestions;
import io.rhizome.v1.RolloutInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes the {@code Rollout} document that starts, approves, completes or reverts the rollout of a
 * model. An {@link InputException} says why a step is not possible.
 */
public final class RolloutEdits {
  private final String model;
  private final @Nullable RolloutSpec stored;
  private final RolloutInfo status;

  /**
   * Prepares the edits of one model's rollout.
   *
   * @param rollouts the state of all rollouts, as a node reports it
   */
  public RolloutEdits(String model, PolicySnapshot policy, List<RolloutInfo> rollouts) {
    this.model = model;
    this.stored =
        policy
            .get(Kind.ROLLOUT.text(), model)
            .map(resource -> RolloutSpec.of(resource.body()))
            .orElse(null);
    this.status =
        rollouts.stream()
            .filter(rollout -> rollout.getModel().equals(model))
            .findFirst()
            .orElse(RolloutInfo.getDefaultInstance());
  }

  /**
   * Starts a rollout that compares answers, with the settings of the model's last one.
   *
   * @param fields replaces fields of the spec; a null removes one. Without {@code from}, the old
   *     version is the current one. Without {@code to}, the new version is the newest that no
   *     rollout has tried, or else the next to be pushed.
   * @param named the version that the name stands for; 0 if the node does not tell
   */
  public ResourceDocument start(ObjectNode fields, List<FleetNode> nodes, long named) {
    if (stored != null && isIn(Phase.RUNNING)) {
      throw new InputException(
          "the rollout of '%s' from version %d to %d is running; end it first with: `rhizome rollout complete|revert %s`"
              .formatted(model, stored.from(), stored.to(), model));
    }
    ObjectNode spec = stored == null ? JsonNodeFactory.instance.objectNode() : stored.settings();
    spec.withObjectProperty("compare");
    merge(spec, fields);
    FleetModels models = new FleetModels(nodes);
    NavigableSet<Long> versions = models.versionsOf(model);
    if (versions.isEmpty()) {
      throw new InputException(
          "no node has a model '%s'%s"
              .formatted(
                  model,
                  Suggestions.of(model, models.names())
                      .map("; did you mean '%s'?"::formatted)
                      .orElse("; push its first version")));
    }
    long current = currentVersion(models, named);
    long tried = Math.max(current, stored == null ? 0 : stored.to());
    long to = fields.path("to").asLong(versions.last() > tried ? versions.last() : tried + 1);
    if (fields.path("verdict").asText().equals("complete") && !versions.contains(to)) {
      throw new InputException(
          "this rollout would move all requests at once to version %d of '%s', which no node has; push it first, with --replace-vectors"
              .formatted(to, model));
    }
    // A version that was pushed before its rollout is current already.
    long from =
        fields
            .path("from")
            .asLong(
                to == current && stored == null
                    ? Objects.requireNonNullElse(versions.lower(to), current)
                    : current);
    putUnlessGiven(spec, fields, "from", from);
    putUnlessGiven(spec, fields, "to", to);
    if (stored != null && stored.from() == from && stored.to() == to) {
      spec.put("attempt", stored.attempt() + 1);
    }
    return document(spec);
  }

  private static void putUnlessGiven(
      ObjectNode spec, ObjectNode fields, String field, long version) {
    if (!fields.hasNonNull(field)) {
      spec.put(field, version);
    }
  }

  private static void merge(ObjectNode target, JsonNode fields) {
    for (Map.Entry<String, JsonNode> field : fields.properties()) {
      if (field.getValue().isNull()) {
        target.remove(field.getKey());
      } else if (field.getValue().isObject()
          && target.get(field.getKey()) instanceof ObjectNode inner) {
        merge(inner, field.getValue());
      } else {
        target.set(field.getKey(), field.getValue());
      }
    }
  }

  private long currentVersion(FleetModels models, long named) {
    if (stored != null) {
      return isIn(Phase.COMPLETED) ? stored.to() : stored.from();
    }
    if (named != 0) {
      return named;
    }
    SortedMap<Long, List<NodeId>> holders = new TreeMap<>();
    for (FleetModels.Copy copy : models.copiesOf(model)) {
      if (copy.node().present() && copy.isServed()) {
        holders
            .computeIfAbsent(copy.held().version(), any -> new ArrayList<>())
            .add(NodeId.parse(copy.node().id()));
      }
    }
    return new Holders(holders).available(models.versionsOf(model)).get(0);
  }

  /** Lets the wave begin that waits for approval. */
  public ResourceDocument approve() {
    ObjectNode spec = requireStored();
    if (!isIn(Phase.RUNNING) || status.getUnapprovedWave() == 0) {
      throw new InputException(
          "no wave of '%s' waits for approval; see: `rhizome rollout status`".formatted(model));
    }
    return document(spec.put("approvedWave", status.getUnapprovedWave()));
  }

  /** Moves all sites to the new version, without further trials. */
  public ResourceDocument complete(List<FleetNode> nodes) {
    ObjectNode spec = requireStored();
    long to = spec.path("to").asLong();
    if (!new FleetModels(nodes).versionsOf(model).contains(to)) {
      throw new InputException(
          "no node has version %d of '%s'; push it first, or end the rollout with: `rhizome rollout revert %s`"
              .formatted(to, model, model));
    }
    return document(spec.put("verdict", "complete"));
  }

  /** Returns all sites to the old version. */
  public ResourceDocument revert() {
    return document(requireStored().put("verdict", "revert"));
  }

  private ObjectNode requireStored() {
    if (stored == null) {
      throw new InputException(
          "'%s' has no rollout; start one with: `rhizome rollout start %s`"
              .formatted(model, model));
    }
    return stored.json().deepCopy();
  }

  /**
   * The status may be a round behind policy, so an operator's verdict and the versions count first.
   */
  private boolean isIn(Phase phase) {
    RolloutSpec spec = Objects.requireNonNull(stored);
    if (!spec.verdict().isEmpty()) {
      return phase == (spec.verdict().equals("complete") ? Phase.COMPLETED : Phase.REVERTED);
    }
    boolean known = status.getFromVersion() == spec.from() && status.getToVersion() == spec.to();
    return known ? status.getPhase().equals(phase.name()) : phase == Phase.RUNNING;
  }

  private ResourceDocument document(ObjectNode spec) {
    ObjectNode document =
        JsonNodeFactory.instance.objectNode().put("kind", Kind.ROLLOUT.text()).put("name", model);
    return ResourceYaml.parse("rollout", document.set("spec", spec).toString()).get(0);
  }
}
