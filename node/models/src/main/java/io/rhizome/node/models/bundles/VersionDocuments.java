// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.UpgradeStep;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads what the documents of one policy say about versions of models and releases. */
record VersionDocuments(PolicySnapshot policy) {
  /** Returns whether a Model or a Rollout lists a version. */
  boolean names(String model, long version) {
    for (Kind kind : List.of(Kind.MODEL, Kind.ROLLOUT)) {
      for (Resource resource : policy.list(kind.text()).values()) {
        JsonNode spec = CanonicalJson.read(resource.body());
        if (spec.path("model").asText(resource.key().name()).equals(model)
            && (lists(spec, version)
                || spec.path("from").asLong() == version
                || spec.path("to").asLong() == version)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean lists(JsonNode spec, long version) {
    return spec.path("versions").valueStream().anyMatch(listed -> listed.asLong() == version);
  }

  /** Returns whether the Model of this name sends requests only to other versions. */
  boolean excludes(String model, long version) {
    JsonNode spec = spec(Kind.MODEL.text(), model);
    return spec.path("model").asText(model).equals(model)
        && !spec.path("versions").isEmpty()
        && !lists(spec, version);
  }

  boolean hasRollout(String model) {
    return policy.get(Kind.ROLLOUT.text(), model).isPresent();
  }

  /** Returns why a site that is cut off would store a version, and send no requests to it. */
  Optional<String> whyUnused(String model, long version) {
    if (excludes(model, version)) {
      return Optional.of("Model/%s does not list version %d".formatted(model, version));
    }
    if (!hasRollout(model)) {
      return Optional.empty();
    }
    JsonNode rollout = spec(Kind.ROLLOUT.text(), model);
    String verdict = rollout.path("verdict").asText();
    if (verdict.isEmpty() && rollout.path("to").asLong() == version) {
      return Optional.of(
          "Rollout/%1$s has no verdict in policy, which `rhizome rollout complete %1$s` sets"
              .formatted(model));
    }
    long used = rollout.path(verdict.equals("complete") ? "to" : "from").asLong();
    return used == version
        ? Optional.empty()
        : Optional.of("Rollout/%s keeps requests on version %d".formatted(model, used));
  }

  /** The ids of the releases that the Upgrade names, by platform. */
  SortedMap<String, String> releases() {
    SortedMap<String, String> ids = new TreeMap<>();
    for (JsonNode release : spec(Kind.UPGRADE.text(), "mesh").path("releases")) {
      ids.put(release.path("platform").asText(), release.path("manifest").asText());
    }
    return ids;
  }

  /** Returns whether the Upgrade lets sites switch without hearing from the earlier waves. */
  boolean isUpgradeComplete() {
    return policy
        .get(Kind.UPGRADE.text(), "mesh")
        .map(upgrade -> UpgradeStep.inForce(upgrade, policy.resources().get(UpgradeStep.KEY)))
        .filter(step -> step.path("verdict").asText().equals("complete"))
        .isPresent();
  }

  private JsonNode spec(String kind, String name) {
    return CanonicalJson.read(policy.get(kind, name).map(Resource::body).orElse("{}"));
  }
}
