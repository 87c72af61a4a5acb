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
import io.rhizome.store.Manifest;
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
 * @param fallback the models that may answer in its place, as far as the caller may use them
 */
public record ModelEntry(
    String name,
    List<String> aliases,
    Residency held,
    EngineModelInfo info,
    ModelTraits traits,
    List<String> fallback) {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Ollama's command line shows these two times as "Never" and "Forever". */
  private static final String NEVER = "0001-01-01T00:00:00Z";

  private static final String FOREVER = "2318-01-01T00:00:00Z";

  /** The release of TEI whose API nodes offer. */
  private static final String TEI_VERSION = "1.8.0";

  /** The texts that a client should send at once. Nodes take more, but need longer for them. */
  private static final int CLIENT_BATCH_SIZE = 256;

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
    if (!traits.task().isEmpty()) {
      model.put("task", traits.task());
    }
    traits.inputs().forEach(each -> model.withArrayProperty("inputs").add(each));
    if (traits.contextTokens() > 0) {
      model.put("context_length", traits.contextTokens());
    }
    if (traits.dimensions() > 0) {
      model.put("dimensions", traits.dimensions());
    }
    traits.prompts().forEach(each -> model.withArrayProperty("prompts").add(each));
    traits.capabilities().forEach(each -> model.withArrayProperty("capabilities").add(each));
    fallback.forEach(each -> model.withArrayProperty("fallback").add(each));
    return model;
  }

  /** The answer of TEI's {@code /info}, for an embedder or a ranker that nodes run. */
  public ObjectNode teiInfo() {
    ObjectNode about =
        JSON.createObjectNode()
            .put("model_id", name)
            .put("served_model_name", name)
            .put("model_sha", held.manifest())
            .put("model_dtype", "float32");
    ObjectNode type = about.putObject("model_type");
    if (traits.ranks()) {
      ObjectNode ranker = type.putObject("reranker");
      ranker.putObject("id2label").put("0", "LABEL_0");
      ranker.putObject("label2id").put("LABEL_0", 0);
    } else {
      type.putObject("embedding");
    }
    if (traits.contextTokens() > 0) {
      about.put("max_input_length", traits.contextTokens());
    }
    return about
        .put("max_client_batch_size", CLIENT_BATCH_SIZE)
        .put("auto_truncate", true)
        .put("version", TEI_VERSION);
  }

  /** The answer of {@code /api/show} for a stored model. Clients look under the architecture. */
  public static ObjectNode shown(Manifest model) {
    ModelTraits traits = ModelTraits.of(model);
    ObjectNode shown =
        JSON.createObjectNode().put("modelfile", "").put("parameters", "").put("template", "");
    shown.putObject("details").put("format", model.engine()).put("family", "");
    ObjectNode facts = shown.putObject("model_info").put("general.architecture", "unknown");
    if (traits.contextTokens() > 0) {
      facts.put("unknown.context_length", traits.contextTokens());
    }
    if (traits.dimensions() > 0) {
      facts.put("unknown.embedding_length", traits.dimensions());
    }
    traits.capabilities().forEach(shown.putArray("capabilities")::add);
    return shown.put("modified_at", NEVER);
  }

  /** The entry of {@code /api/tags}. */
  public ObjectNode tag() {
    return named(info.getTag().isEmpty() ? madeTag() : parse(info.getTag()));
  }

  /** The entry of {@code /api/ps}. */
  public ObjectNode running() {
    return named(
        info.getRunning().isEmpty()
            ? madeTag().put("expires_at", FOREVER).put("context_length", traits.contextTokens())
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
    traits.capabilities().forEach(each -> tag.withArrayProperty("capabilities").add(each));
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
