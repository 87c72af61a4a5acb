// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.engines.probe.EngineKind;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.SmallResponse;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps tenants from each other's cached prompts in one model of one engine. Otherwise the time of
 * an answer, or its count of cached tokens, would tell one tenant how another's prompt begins.
 *
 * <p>vLLM and SGLang take a salt for their cache. llama.cpp has a cache in each slot, and {@link
 * SlotOwners} chooses the slot. Other engines offer no means. Thread-safe; does not block.
 */
public final class PromptCaches {
  /**
   * A request for several answers may copy its prompt into other slots. Finds {@code n} or {@code
   * n_cmpl}, with any letter escaped, and any number but a plain 1.
   */
  private static final Pattern SEVERAL =
      Pattern.compile(
          "\"%s(%s)?\"\\s*:\\s*(?!1\\s*[,}])[-\\d]".formatted(spellings("n"), spellings("_cmpl")));

  private final SlotOwners owners = new SlotOwners();

  /**
   * Sends a request.
   *
   * @param engine sends a request to the engine at once
   */
  public StreamHandle send(
      EngineKind kind,
      EngineModel model,
      EngineRequest request,
      Requester requester,
      BiFunction<EngineRequest, ResponseListener, StreamHandle> engine,
      ResponseListener listener) {
    String salt = request.headers().get(EngineRequest.CACHE_SALT);
    if (salt != null && (kind == EngineKind.VLLM || kind == EngineKind.SGLANG)) {
      Resend call =
          new Resend(
              listener, failure -> refusesSalt(failure) ? engine.apply(request, listener) : null);
      return call.start(with(request, "\"cache_salt\":\"" + salt + '"', requester, engine, call));
    }
    if (kind != EngineKind.LLAMA_CPP || !EnginePaths.generatesText(request)) {
      return engine.apply(request, listener);
    }
    // Callers without a key are on a machine of the mesh's owner, who is the default tenant.
    String tenant = requester.tenant().isEmpty() ? ApiKey.DEFAULT_TENANT : requester.tenant();
    // llama.cpp drops the fields that control its cache from a request of Anthropic's API.
    BooleanSupplier steerable =
        () ->
            !request.route().equals("/v1/messages")
                && !SEVERAL.matcher(new String(request.body(), StandardCharsets.ISO_8859_1)).find();
    SlotOwners.Use use =
        owners.begin(
            tenant, requester.tenant().isEmpty(), requester.prompt(), model.slots(), steerable);
    ResponseListener watched = new Watched(use, listener);
    List<String> fields = new ArrayList<>();
    if (use.slot >= 0) {
      fields.add("\"id_slot\":" + use.slot);
    }
    if (!use.reuses) {
      fields.add("\"cache_prompt\":false");
    }
    if (!fields.isEmpty()) {
      return with(request, String.join(",", fields), requester, engine, watched);
    }
    if (use.foreign.isEmpty()) {
      return engine.apply(request, watched);
    }
    DeferredCall call = new DeferredCall();
    ServingError kept =
        new ServingError(ErrorCode.UNAVAILABLE, "the engine did not clear another tenant's cache");
    var _ =
        CompletableFuture.allOf(
                use.foreign.stream()
                    .map(slot ->
                        new SmallResponse(answer -> engine.apply(overwrite(model, slot), answer))
                            .body)
                    .toArray(CompletableFuture[]::new))
            .whenComplete((done, failure) ->
                call.set(failure == null ? engine.apply(request, watched) : watched.refuse(kept)));
    return call;
  }

  /** Returns the pattern for the ways to write a name in JSON. */
  private static String spellings(String name) {
    return name.chars()
        .mapToObj(letter -> "(?:%c|\\\\u(?i:%04x))".formatted(letter, letter))
        .collect(Collectors.joining());
  }

  /** Returns a request that replaces a slot's cache. Erasing one needs an option of the server. */
  private static EngineRequest overwrite(EngineModel model, int slot) {
    ObjectNode body = JsonNodeFactory.instance.objectNode().put("model", model.requestName());
    body.put("prompt", "Hi").put("n_predict", 1).put("id_slot", slot).put("cache_prompt", false);
    return new EngineRequest(
        "POST",
        "/completion",
        Map.of("content-type", "application/json"),
        body.toString().getBytes(StandardCharsets.UTF_8));
  }

  /** Old versions of vLLM refuse the field. Their errors for other faults may quote it, too. */
  private static boolean refusesSalt(ServingError failure) {
    ErrorResponse error = failure.response();
    return failure.code() == ErrorCode.UNSUITABLE
        && error != null
        && new String(error.body(), StandardCharsets.UTF_8).contains("cache_salt");
  }

  /** Sends a request with further members. They come last, so they override the client's. */
  private static StreamHandle with(
      EngineRequest request,
      String members,
      Requester requester,
      BiFunction<EngineRequest, ResponseListener, StreamHandle> engine,
      ResponseListener listener) {
    byte[] body = request.body();
    int end = body.length - 1;
    while (end > 0 && body[end] != '}') {
      end--;
    }
    byte[] last = ("," + members + "}").getBytes(StandardCharsets.UTF_8);
    if (!requester.reserve(end + last.length)) {
      return listener.refuse(ServingError.noMemory());
    }
    byte[] edited = Arrays.copyOf(body, end + last.length);
    System.arraycopy(last, 0, edited, end, last.length);
    return engine.apply(
        new EngineRequest(request.method(), request.path(), request.headers(), edited), listener);
  }

  /** Forwards an answer, or that of another request if the first fails in a certain way. */
  private static final class Resend extends ForwardingListener implements StreamHandle {
    private final Function<ServingError, @Nullable StreamHandle> again;
    private final DeferredCall first = new DeferredCall();

    /** Gets all demand too, because a request that is refused takes no chunks. */
    private final DeferredCall second = new DeferredCall();

    Resend(ResponseListener listener, Function<ServingError, @Nullable StreamHandle> again) {
      super(listener);
      this.again = again;
    }

    StreamHandle start(StreamHandle call) {
      first.set(call);
      return this;
    }

    @Override
    public void request(int chunks) {
      first.request(chunks);
      second.request(chunks);
    }

    @Override
    public void cancel() {
      first.cancel();
      second.cancel();
    }

    @Override
    public void onFailed(ServingError failure) {
      StreamHandle next = again.apply(failure);
      if (next == null) {
        super.onFailed(failure);
      } else {
        second.set(next);
      }
    }
  }

  /** Tells a slot's use when the engine has read the prompt, and when it is done. */
  private static final class Watched extends ForwardingListener {
    private final SlotOwners.Use use;

    Watched(SlotOwners.Use use, ResponseListener listener) {
      super(listener);
      this.use = use;
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      if (status == 200) {
        use.onRead();
      }
      super.onHead(status, headers);
    }

    @Override
    public void onCompleted() {
      use.onEnded();
      super.onCompleted();
    }

    @Override
    public void onFailed(ServingError failure) {
      use.onEnded();
      super.onFailed(failure);
    }
  }
}
