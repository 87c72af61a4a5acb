// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.FormRequestBody;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.node.serving.engine.UnloadRequest;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Edits a tenant's request so that it reaches no state that others have in the engine: their
 * conversations, sequences and cached prompts, the way in which the model is loaded, and weights
 * that the tenant may not use. Each occurrence of a field is treated, because engines differ in
 * which one they read.
 */
final class TenantRequest {
  /** Bounds the work and the growth of a body. A long agent's session has a few thousand items. */
  private static final int MAX_IDS = 16_384;

  /** The header of the Open Inference Protocol with the length of the JSON before binary data. */
  private static final String JSON_BYTES = "inference-header-content-length";

  /** The parameters by which a client pages through the input items of a response. */
  private static final Pattern CURSOR = Pattern.compile("([?&](?:after|before)=)([\\w-]+)");

  /** The fields that choose the id under which vLLM and SGLang keep a request. */
  private static final Set<String> REQUEST_IDS = Set.of("request_id", "rid");

  /** The fields that unload a model (Ollama, LM Studio), or take another's cache (llama.cpp). */
  private static final Set<String> LOAD_FIELDS = Set.of("keep_alive", "ttl", "id_slot");

  /**
   * The {@code options} with which Ollama loads a model. It also reloads for {@code num_ctx} and
   * {@code shift}, but those decide what the model reads, so they always pass.
   */
  private static final Set<String> LOAD_OPTIONS =
      Set.of(
          "num_batch",
          "num_gpu",
          "main_gpu",
          "num_thread",
          "use_mmap",
          "use_mlock",
          "numa",
          "low_vram",
          "f16_kv",
          "logits_all",
          "vocab_only",
          "draft_num_predict");

  /** A name that only a tenant without a restricting list of models may use. */
  private static final String ANY_MODEL = "*";

  private final EngineRequest request;
  private final Requester requester;
  private final TenantIds ids;

  /** The default tenant is the mesh's owner, who decides how models are loaded. */
  private final boolean controlsLoading;

  /** The ids that the client chose, as JSON text without quotes, by the engine's form. */
  private final Map<String, String> chosen = new HashMap<>();

  private int idCount;

  /** The client's own salt, by which it may divide its tenant's cache further. */
  private String salt = "";

  TenantRequest(EngineRequest request, Requester requester, TenantIds ids) {
    this.request = request;
    this.requester = requester;
    this.ids = ids;
    this.controlsLoading = requester.tenant().equals(ApiKey.DEFAULT_TENANT);
  }

  /** Returns the request for the engine, or throws the reason why the tenant may not send it. */
  EngineRequest edit() throws MalformedException {
    if (!controlsLoading && UnloadRequest.matches(request)) {
      throw new MalformedException(
          "field 'keep_alive' is 0, but tenant '%s' may not unload a model that others share; run `ollama stop` on the engine's machine"
              .formatted(requester.tenant()));
    }
    boolean tensors = isForTensors();
    byte[] body = request.body();
    int jsonBytes = tensors ? jsonBytes() : body.length;
    if (jsonBytes == 0 || (!tensors && isForm())) {
      return new EngineRequest(request.method(), path(), headersWithoutSalt(), body);
    }
    byte[] edited;
    try (JsonEditor json = new JsonEditor(body, jsonBytes)) {
      if (tensors) {
        json.forEachMember(name -> editTensorField(json, name));
      } else {
        json.forEachMember(this::isRemoved, name -> editField(json, name), "");
      }
      edited = json.result();
    } catch (IOException e) {
      throw JsonRequestBody.malformed(e);
    }
    Map<String, String> headers = headersWithoutSalt();
    if (!tensors) {
      headers.put(EngineRequest.CACHE_SALT, ids.salt(salt));
    }
    headers.replace(JSON_BYTES, Integer.toString(jsonBytes + edited.length - body.length));
    return new EngineRequest(request.method(), path(), headers, edited);
  }

  /**
   * Returns the request of a caller without a tenant, who may not choose a tenant's salt either.
   */
  EngineRequest editSalts() throws MalformedException {
    byte[] body = request.body();
    if (body.length > 0 && !isForTensors() && !isForm()) {
      try (JsonEditor json = new JsonEditor(body, body.length)) {
        json.forEachMember(name -> editSalt(json, name));
        body = json.result();
      } catch (IOException e) {
        throw JsonRequestBody.malformed(e);
      }
    }
    return new EngineRequest(request.method(), request.path(), headersWithoutSalt(), body);
  }

  /** SGLang joins the two fields to one salt, and also takes a list of them for a batch. */
  private void editSalt(JsonEditor json, String name) throws IOException, MalformedException {
    if (name.equals("cache_salt") || name.equals("extra_key")) {
      json.forEachElement(() -> {
        countId();
        if (json.token() == JsonToken.VALUE_STRING) {
          salt = name.equals("cache_salt") ? json.text() : salt;
          json.replace('"' + ids.salt(json.text()) + '"');
        }
      });
    }
  }

  private Map<String, String> headersWithoutSalt() {
    Map<String, String> headers = new HashMap<>(request.headers());
    headers.remove(EngineRequest.CACHE_SALT);
    return headers;
  }

  private boolean isForTensors() {
    return request.path().startsWith("/v2/") || request.path().startsWith("/v1/models/");
  }

  private boolean isForm() {
    return FormRequestBody.isForm(request.headers().getOrDefault("content-type", ""));
  }

  /**
   * Returns the tenant's form of an id in the engine's answer. Both are JSON text without quotes.
   */
  String tenantId(String engineId) {
    String own = chosen.get(engineId);
    return own == null ? ids.seal(engineId) : own;
  }

  private int jsonBytes() throws MalformedException {
    int bodyBytes = request.body().length;
    String length = request.headers().getOrDefault(JSON_BYTES, Integer.toString(bodyBytes));
    if (!length.matches("\\d{1,10}") || Long.parseLong(length) > bodyBytes) {
      throw new MalformedException(
          "header %s must be a number up to the body's %d bytes, not %s"
              .formatted(JSON_BYTES, bodyBytes, Excerpt.of(length)));
    }
    return Integer.parseInt(length);
  }

  private String path() throws MalformedException {
    String path = request.path();
    Matcher stored = ResponseOrigin.PATH.matcher(path);
    if (!stored.matches()) {
      return path;
    }
    return path.substring(0, stored.start(1))
        + ownResponse("the path's id", stored.group(1))
        + CURSOR
            .matcher(path.substring(stored.end(1)))
            .replaceAll(
                cursor -> Matcher.quoteReplacement(cursor.group(1) + engineId(cursor.group(2))));
  }

  /** Returns whether the path names a response that the tenant did not get. */
  boolean namesForeignResponse() {
    Matcher stored = ResponseOrigin.PATH.matcher(request.path());
    return stored.matches() && ids.open(stored.group(1)).isEmpty();
  }

  private void editTensorField(JsonEditor json, String name)
      throws IOException, MalformedException {
    if (name.equals("parameters")) {
      json.forEachMember(parameter -> {
        if (parameter.equals("sequence_id")) {
          translateId(json);
        }
      });
    }
  }

  private boolean isRemoved(String field) {
    return REQUEST_IDS.contains(field) || (!controlsLoading && LOAD_FIELDS.contains(field));
  }

  private void editField(JsonEditor json, String name) throws IOException, MalformedException {
    if (json.token() == JsonToken.VALUE_NULL) {
      return;
    }
    switch (name) {
      case "previous_response_id" -> {
        countId();
        if (!json.text().isEmpty()) {
          json.replace('"' + ownResponse(name, json.text()) + '"');
        }
      }
      case "conversation", "conversation_id", "session_id" -> {
        translateId(json);
        translateIdsOfItem(json);
      }
      case "input" -> {
        if (request.path().startsWith("/v1/responses")) {
          json.forEachElement(() -> translateIdsOfItem(json));
        }
      }
      case "options" ->
          json.forEachMember(
              option -> !controlsLoading && LOAD_OPTIONS.contains(option), kept -> {}, "");
      case "lora",
          "lora_path",
          "lora_name",
          "lora_request",
          "adapter_id",
          "merged_adapters",
          "draft_model",
          "models",
          "fallbacks" ->
          json.forEachElement(() -> requireWeights(json, name));
      case "session_params", "kv_transfer_params" ->
          throw new MalformedException(
              "field '%s' refers to state that all tenants of the engine share; remove it"
                  .formatted(name));
      default -> editSalt(json, name);
    }
  }

  private String ownResponse(String field, String id) throws MalformedException {
    return ids.open(id)
        .orElseThrow(() ->
            new MalformedException(
                "%s %s is not a response of tenant '%s'; name one of its own, or send the whole conversation as input"
                    .formatted(field, Excerpt.of(id), requester.tenant())));
  }

  /** Engines also look up complete items by their id, not only those of type item_reference. */
  private void translateIdsOfItem(JsonEditor json) throws IOException, MalformedException {
    json.forEachMember(name -> {
      if (name.equals("id") || name.equals("approval_request_id")) {
        translateId(json);
      }
    });
  }

  /** Translates the current string or number. An empty string, 0 and -1 mean no id, and stay. */
  private void translateId(JsonEditor json) throws IOException, MalformedException {
    countId();
    if (json.token() == JsonToken.VALUE_STRING && !json.text().isEmpty()) {
      json.replace('"' + engineId(json.text()) + '"');
    } else if (json.token() == JsonToken.VALUE_NUMBER_INT && !json.text().matches("0|-1")) {
      json.replace(Long.toString(ids.scope(new BigInteger(json.text()).longValue())));
    } else if (json.token() == JsonToken.VALUE_NUMBER_FLOAT) {
      throw new MalformedException(
          "an id must be a string or an integer, not " + Excerpt.of(json.text()));
    }
  }

  private String engineId(String id) {
    Optional<String> opened = ids.open(id);
    if (opened.isPresent()) {
      return opened.get();
    }
    String scoped = ids.scope(id);
    chosen.put(scoped, new String(JsonStringEncoder.getInstance().quoteAsString(id)));
    return scoped;
  }

  private void countId() throws MalformedException {
    if (++idCount > MAX_IDS) {
      throw new MalformedException("the body has more than " + MAX_IDS + " ids; send fewer items");
    }
  }

  /** Weights that a field chooses must be on the tenant's list, like the request's model. */
  private void requireWeights(JsonEditor json, String field)
      throws IOException, MalformedException {
    countId();
    if (json.token() == JsonToken.VALUE_NULL || requester.mayUse(ANY_MODEL)) {
      return;
    }
    String name = json.text();
    boolean plainName =
        json.token() == JsonToken.VALUE_STRING && ModelNaming.meshName(name).equals(name);
    if (!name.isEmpty() && !(plainName && requester.mayUse(name))) {
      throw new MalformedException(
          "field '%s' chooses %s, which the models of tenant '%s' do not include; remove the field, or have the name added to them"
              .formatted(
                  field,
                  json.token().isScalarValue() ? Excerpt.of(name) : "weights",
                  requester.tenant()));
    }
  }
}
