// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.policy.resources.Schemas.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The spec of a {@code Placement} document.
 *
 * @param model a name in which {@code *} stands for any characters
 * @param nodes a {@link LabelExpression}; empty for all nodes
 * @param perSite true if the bounds hold at each site that has a selected node
 * @param keepVersions the newest versions that stay when a node needs room; 0 if all stay
 * @param rule the user's placement rule; its name is empty if there is none
 */
public record PlacementSpec(
    String model,
    String nodes,
    int min,
    int max,
    boolean perSite,
    List<Scope> overrides,
    Mode mode,
    int keepVersions,
    RouterSpec rule) {
  private static final String MIN = "minReplicas";
  private static final String MAX = "maxReplicas";
  private static final String DEVICE = "device";
  private static final int MAX_REPLICAS = 10_000;

  /** The effect of a document. */
  public enum Mode {
    /** The mesh carries out the plan. */
    ENFORCE,
    /** The mesh keeps standbys of what operators serve. Release 0.2 reads this as PLAN. */
    PROTECT,
    /** The mesh only reports the plan. */
    PLAN,
    /** A release without placement stored the document. The mesh only reports the plan. */
    UNSET
  }

  /**
   * An override for the nodes of a tier, of a region, or of both.
   *
   * @param tier empty for any
   * @param region empty for any
   * @param device null if the override names none
   * @param parameters the engine parameters that replace those of the manifest
   */
  public record Scope(
      String tier,
      String region,
      int min,
      int max,
      @Nullable DeviceChoice device,
      SortedMap<String, String> parameters) {
    /** True if the override applies to a node with these labels. */
    public boolean covers(Map<String, String> labels) {
      return (tier.isEmpty() || tier.equals(labels.get("tier")))
          && (region.isEmpty() || region.equals(labels.get("region")));
    }
  }

  /** Reads a spec that follows the schema; {@link IllegalArgumentException} for a bad override. */
  public static PlacementSpec of(JsonNode spec) {
    List<Scope> overrides = new ArrayList<>();
    spec.path("overrides").forEach(override -> overrides.add(scope(override)));
    Mode mode =
        switch (spec.path("mode").asText()) {
          case "enforce" -> Mode.ENFORCE;
          case "protect" -> Mode.PROTECT;
          case "" -> Mode.UNSET;
          default -> Mode.PLAN;
        };
    JsonNode replicas = spec.path("replicas");
    return new PlacementSpec(
        spec.path("model").asText(),
        spec.path("nodes").asText(),
        replicas.path("min").asInt(mode == Mode.PROTECT ? 0 : 1),
        replicas.path("max").asInt(MAX_REPLICAS),
        replicas.has("per"),
        List.copyOf(overrides),
        mode,
        spec.path("keepVersions").asInt(0),
        RouterSpec.ofRule(spec));
  }

  /** Checks the parameters of the overrides, which the schema leaves open. */
  static Optional<Fault> checkOverrides(JsonNode spec) {
    int max = spec.path("replicas").path("max").asInt(MAX_REPLICAS);
    for (int i = 0; i < spec.path("overrides").size(); i++) {
      String pointer = "/spec/overrides/" + i + "/parameters";
      try {
        Scope scope = scope(spec.path("overrides").path(i));
        int most = Math.min(max, scope.max());
        if (scope.min() > most) {
          return SemanticChecks.fault(
              pointer,
              "%s is %d, but at most %d copies are allowed; raise the maximum"
                  .formatted(MIN, scope.min(), most));
        }
      } catch (IllegalArgumentException e) {
        return SemanticChecks.fault(pointer, String.valueOf(e.getMessage()));
      }
    }
    return Optional.empty();
  }

  private static Scope scope(JsonNode override) {
    SortedMap<String, String> parameters = new TreeMap<>();
    override
        .path("parameters")
        .properties()
        .forEach(entry -> parameters.put(entry.getKey(), entry.getValue().asText()));
    int min = count(MIN, parameters.remove(MIN), 0);
    int max = count(MAX, parameters.remove(MAX), MAX_REPLICAS);
    String device = parameters.remove(DEVICE);
    return new Scope(
        override.path("tier").asText(),
        override.path("region").asText(),
        min,
        max,
        device == null ? null : DeviceChoice.parse(device),
        parameters);
  }

  private static int count(String name, @Nullable String text, int otherwise) {
    if (text == null) {
      return otherwise;
    }
    if (!text.matches("\\d{1,5}") || Integer.parseInt(text) > MAX_REPLICAS) {
      throw new IllegalArgumentException(
          "%s must be a whole number from 0 to %d, not '%s'".formatted(name, MAX_REPLICAS, text));
    }
    return Integer.parseInt(text);
  }
}
