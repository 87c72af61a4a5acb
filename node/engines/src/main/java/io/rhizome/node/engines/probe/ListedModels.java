// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.mesh.members.EngineModel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** Collects the models of one probe, each with the details that lists show to clients. */
final class ListedModels {
  private static final int MAX_NAME_LENGTH = 256;

  /** Four times an entry of Ollama's. A longer one is left out, so that a list stays small. */
  private static final int MAX_ENTRY_LENGTH = 2_048;

  /**
   * The fields of {@code /v1/models} that clients see. Others tell of the engine's machine, such as
   * the command line in llama.cpp's {@code status}.
   */
  private static final List<String> SHOWN = List.of("created", "meta", "max_model_len");

  private final List<EngineModel> models = new ArrayList<>();
  private final Map<String, EngineModelInfo> details = new HashMap<>();

  /** The usable entries of a list in the form of OpenAI. */
  static List<JsonNode> usable(JsonNode list) {
    return StreamSupport.stream(list.spliterator(), false)
        .filter(model -> isName(model.path("id").asText()))
        .limit(EngineInspector.MAX_MODELS)
        .toList();
  }

  static boolean isName(String name) {
    return !name.isEmpty() && name.length() <= MAX_NAME_LENGTH;
  }

  static Map<String, JsonNode> byName(JsonNode list, String field) {
    Map<String, JsonNode> found = new HashMap<>();
    list.forEach(item -> found.put(item.path(field).asText(), item));
    return found;
  }

  /** The JSON text of an entry; empty if there is none, or if it is too long. */
  static String text(@Nullable JsonNode entry) {
    String text = entry != null && entry.isObject() ? entry.toString() : "";
    return text.length() <= MAX_ENTRY_LENGTH ? text : "";
  }

  /** Adds a model with its entry of {@code /v1/models}. */
  void add(EngineModel model, JsonNode entry, EngineModelInfo.Builder more) {
    ObjectNode shown = JsonNodeFactory.instance.objectNode();
    SHOWN.stream().filter(entry::hasNonNull).forEach(field -> shown.set(field, entry.get(field)));
    models.add(model);
    details.put(
        model.ownName(),
        more.setOwnName(model.ownName())
            .setLoaded(model.loaded())
            .setContextTokens(model.contextTokens())
            .setListed(text(shown))
            .build());
  }

  EngineReport report(EngineKind kind) {
    return EngineReport.ready(kind, models, details);
  }
}
