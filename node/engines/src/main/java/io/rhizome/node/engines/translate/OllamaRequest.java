// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A chat or completion in Ollama's own API, which alone can forbid a cut and choose the context.
 * Its prompt is parsed once, and can then be sent with several contexts. Immutable.
 */
public final class OllamaRequest {
  /** The paths of other APIs at which Ollama cuts a prompt without a sign. */
  static final Set<String> FOREIGN =
      Set.of("/v1/chat/completions", "/v1/completions", "/v1/messages", "/v1/responses");

  private static final String CHAT = "/api/chat";
  private static final String GENERATE = "/api/generate";

  /** Bounds the tree of the options. Clients send a few hundred bytes. */
  private static final int MAX_OPTIONS_BYTES = 64 << 10;

  private final EngineRequest given;
  private final String path;

  /** The start of a body: its brace, and the members that never change, each with a comma. */
  private final byte[] start;

  /** The members that differ between attempts. */
  private final ObjectNode rest;

  private final boolean exact;
  private final boolean mayCut;

  /** Null if the client speaks Ollama's API. */
  private final @Nullable Supplier<ResponseFormat> answers;

  private OllamaRequest(
      EngineRequest given,
      String path,
      byte[] start,
      ObjectNode rest,
      boolean exact,
      boolean mayCut,
      @Nullable Supplier<ResponseFormat> answers) {
    this.given = given;
    this.path = path;
    this.start = start;
    this.rest = rest;
    this.exact = exact;
    this.mayCut = mayCut;
    this.answers = answers;
  }

  /** Returns whether a request is a chat or completion whose prompt Ollama may cut. */
  public static boolean mayBeCut(EngineRequest request) {
    String path = request.route();
    return request.method().equals("POST")
        && (FOREIGN.contains(path) || path.equals(CHAT) || path.equals(GENERATE));
  }

  /**
   * Reads a request that {@link #mayBeCut}. A large one must be read off the event loops.
   *
   * @param thinks whether the model can think
   * @return nothing if the node has no memory for it now
   */
  public static Optional<OllamaRequest> read(
      EngineRequest request, boolean thinks, Requester requester, InstantSource clock)
      throws MalformedException {
    try {
      if (!FOREIGN.contains(request.route())) {
        return requester.reserve(2 * request.body().length)
            ? Optional.of(split(request))
            : Optional.empty();
      }
      return Fields.readTree(request.body(), requester)
          .map(asked -> translate(request, asked, thinks, clock));
    } catch (IOException e) {
      throw JsonRequestBody.malformed(e);
    }
  }

  /** Copies the client's bytes, without a tree of the messages and their images. */
  private static OllamaRequest split(EngineRequest request) throws IOException, MalformedException {
    ByteArrayOutputStream start = new ByteArrayOutputStream(request.body().length + 1);
    start.write('{');
    ObjectNode rest = Fields.object();
    try (JsonParser json = JsonRequestBody.JSON.createParser(request.body())) {
      json.nextToken();
      for (json.nextToken(); json.currentToken() == JsonToken.FIELD_NAME; ) {
        int from = (int) json.currentTokenLocation().getByteOffset();
        String name = json.currentName().toLowerCase(Locale.ROOT);
        json.nextToken();
        json.skipChildren().nextToken();
        // The member's bytes include its comma, unless it is the last.
        int length = (int) json.currentTokenLocation().getByteOffset() - from;
        boolean varies = name.equals("options") || name.equals("truncate");
        if (varies && length > MAX_OPTIONS_BYTES) {
          throw new MalformedException(
              "field '%s' has more than %d bytes; shorten it".formatted(name, MAX_OPTIONS_BYTES));
        } else if (varies) {
          String member = new String(request.body(), from, length, StandardCharsets.UTF_8);
          String value = member.substring(member.indexOf(':') + 1).strip().replaceFirst(",$", "");
          rest.set(name, Fields.JSON.readTree(value));
        } else {
          start.write(request.body(), from, length);
          if (json.currentToken() == JsonToken.END_OBJECT) {
            start.write(',');
          }
        }
      }
    }
    boolean mayCut = rest.path("truncate").asBoolean(true);
    return new OllamaRequest(
        request, request.path(), start.toByteArray(), rest, true, mayCut, null);
  }

  private static OllamaRequest translate(
      EngineRequest request, JsonNode asked, boolean thinks, InstantSource clock) {
    String route = request.route();
    OwnChat chat = new OwnChat(route, asked, thinks);
    ObjectNode rest = Fields.object().put("stream", asked.path("stream").asBoolean());
    rest.set("options", chat.options);
    if (chat.body.has("format")) {
      rest.set("format", chat.body.remove("format"));
    }
    byte[] start = Fields.bytes(chat.body);
    start[start.length - 1] = ',';
    if (asked instanceof ObjectNode fields) {
      fields.remove(List.of("messages", "input", "prompt", "system")); // Answers need the rest.
    }
    Supplier<ResponseFormat> answers =
        () ->
            switch (route) {
              case "/v1/messages" -> new MessagesResponse(asked, clock.instant());
              case "/v1/responses" -> new ResponsesApiResponse(asked, clock.instant());
              default -> new ChatResponse(asked, !route.equals("/v1/completions"), clock.instant());
            };
    boolean mayCut =
        route.equals("/v1/responses") && asked.path("truncation").asText().equals("auto");
    String path = route.equals("/v1/completions") ? GENERATE : CHAT;
    return new OllamaRequest(request, path, start, rest, chat.isExact(), mayCut, answers);
  }

  /** The request as the client sent it. */
  public EngineRequest given() {
    return given;
  }

  /** Returns whether the client speaks another API than Ollama's. */
  public boolean isForeign() {
    return answers != null;
  }

  /** Returns whether the client, or the default of its API, permits a cut. */
  public boolean mayCut() {
    return mayCut;
  }

  /** Returns whether the node may choose the context: the client has not, and nothing is lost. */
  public boolean takesContext() {
    return exact && !rest.path("options").hasNonNull("num_ctx");
  }

  /** The most tokens that the client wants in the answer. */
  public long answerTokens() {
    long limit = rest.at("/options/num_predict").asLong();
    return limit > 0 ? limit : Long.MAX_VALUE;
  }

  /**
   * Returns a request for one token, which fails unless the whole prompt fits. Ollama keeps the
   * prompt in its cache, so the request that follows does not compute it again.
   *
   * @param contextTokens 0 for Ollama's own context
   */
  public EngineRequest check(int contextTokens) {
    ObjectNode end = Fields.object().put("stream", false);
    end.putObject("options").put("num_predict", 1);
    return join(end, contextTokens, false);
  }

  /**
   * Sends the request, and gives the answer the client's form. Errors keep Ollama's own.
   *
   * @param contextTokens 0 for Ollama's own context
   */
  public StreamHandle send(
      int contextTokens,
      boolean cut,
      Requester requester,
      ParserThreads threads,
      BiFunction<EngineRequest, ResponseListener, StreamHandle> engine,
      ResponseListener listener) {
    EngineRequest own = join(rest.deepCopy(), contextTokens, cut);
    return answers == null
        ? engine.apply(own, listener)
        : new TranslatedResponse(answers.get(), requester, threads, listener)
            .start(answer -> engine.apply(own, answer));
  }

  private EngineRequest join(ObjectNode end, int contextTokens, boolean cut) {
    if (contextTokens > 0) {
      ObjectNode options =
          end.path("options") instanceof ObjectNode own ? own : end.putObject("options");
      options.put("num_ctx", contextTokens);
    }
    byte[] last = Fields.bytes(end.put("truncate", cut));
    byte[] body = Arrays.copyOf(start, start.length + last.length - 1);
    System.arraycopy(last, 1, body, start.length, last.length - 1);
    Map<String, String> headers = new HashMap<>(given.headers());
    headers.remove("accept");
    return new EngineRequest("POST", path, headers, body);
  }
}
