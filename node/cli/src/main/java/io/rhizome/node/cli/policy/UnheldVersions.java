// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.resources.ResourceDocument;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import java.util.ArrayList;
import java.util.List;

/** Finds versions that a {@code Model} resource refers to but no node has loaded. */
final class UnheldVersions {
  private UnheldVersions() {}

  /** Returns a warning with a remedy for each such version. Ignores other resource kinds. */
  static List<String> warnings(ResourceDocument document, List<NodeInfo> nodes) {
    List<String> warnings = new ArrayList<>();
    if (!document.key().kind().equals("Model")) {
      return warnings;
    }
    JsonNode spec = spec(document);
    String model = spec.path("model").asText(document.key().name());
    for (JsonNode version : spec.path("versions")) {
      List<ModelHeld> held =
          nodes.stream()
              .flatMap(node -> node.getModelsList().stream())
              .filter(one -> one.getName().equals(model) && one.getVersion() == version.asLong())
              .toList();
      if (held.isEmpty()) {
        warnings.add(
            "%s: no node has version %s of '%s'; push it with: rhizome model push"
                .formatted(document.key(), version, model));
      } else if (held.stream().allMatch(one -> one.getState().equals("STORED"))) {
        warnings.add(
            "%s: no node has version %s of '%s' loaded; load it with: rhizome model load %s --version %s"
                .formatted(document.key(), version, model, model, version));
      }
    }
    return warnings;
  }

  private static JsonNode spec(ResourceDocument document) {
    try {
      return Json.MAPPER.readTree(document.body());
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("the body of a parsed document is not JSON", e);
    }
  }
}
