// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.store.Digest;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * One model in the lists of OpenAI's and Ollama's APIs.
 *
 * @param name its name in the mesh, or an alias from policy
 * @param aliases the engines' own names, as far as they differ
 * @param info what its engine says; the default instance if nothing is known
 */
public record ModelEntry(String name, List<String> aliases, Residency held, EngineModelInfo info) {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Ollama's command line shows these two times as "Never" and "Forever". */
  private static final String NEVER = "0001-01-01T00:00:00Z";

  private static final String FOREVER = "2318-01-01T00:00:00Z";

  /** Returns whether the model is in memory. The engine knows that earlier than gossip. */
  public boolean isLoaded() {
    return info.getModel().isEmpty() ? held.state() == Residency.State.READY : info.getLoaded();
  }

  /** The entry of {@code /v1/models}, with this id. */
  public ObjectNode openAi(String id) {
    ObjectNode model =
        JSON.createObjectNode().put("id", id).put("object", "model").put("created", 0);
    model.setAll(parse(info.getListed()));
    model.put("owned_by", "rhizome");
    aliases.forEach(alias -> model.withArrayProperty("aliases").add(alias));
    if (info.getContextTokens() > 0) {
      model.put("context_length", info.getContextTokens());
    }
    info.getCapabilitiesList().forEach(each -> model.withArrayProperty("capabilities").add(each));
    return model;
  }

  /** The entry of {@code /api/tags}. */
  public ObjectNode tag() {
    return named(info.getTag().isEmpty() ? madeTag() : parse(info.getTag()));
  }

  /** The entry of {@code /api/ps}. */
  public ObjectNode running() {
    return named(
        info.getRunning().isEmpty()
            ? madeTag().put("expires_at", FOREVER).put("context_length", info.getContextTokens())
            : parse(info.getRunning()));
  }

  /** An entry in Ollama's form for the model of another engine. */
  private ObjectNode madeTag() {
    ObjectNode listed = parse(info.getListed());
    int created = listed.path("created").asInt();
    // The digests of engines' models all begin alike, and Ollama's command line shows the start.
    String digest =
        EngineResidency.isEngineModel(held)
            ? Digest.sha256(name.getBytes(StandardCharsets.UTF_8)).toString()
            : held.manifest();
    ObjectNode tag =
        JSON.createObjectNode()
            .put("modified_at", created > 0 ? Instant.ofEpochSecond(created).toString() : NEVER)
            .put("size", listed.path("meta").path("size").asLong())
            .put("digest", digest);
    tag.putObject("details").put("format", "").put("family", "");
    return tag;
  }

  /** Names an entry as its engine does, unless an operator has renamed the model. */
  private ObjectNode named(ObjectNode entry) {
    String shown =
        Stream.concat(Stream.of(info.getOwnName()), aliases.stream())
            .filter(own -> !own.isEmpty() && ModelNaming.meshName(own).equals(name))
            .findFirst()
            .orElse(name);
    return entry.put("name", shown).put("model", shown);
  }

  private static ObjectNode parse(String json) {
    try {
      return JSON.readTree(json) instanceof ObjectNode object ? object : JSON.createObjectNode();
    } catch (JsonProcessingException e) {
      return JSON.createObjectNode();
    }
  }
}
