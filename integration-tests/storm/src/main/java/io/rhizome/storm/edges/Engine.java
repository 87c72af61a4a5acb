// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.edges;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * An engine whose text follows from the prompt, so that a client can tell a foreign, repeated or
 * missing token. It goes on from a begun answer, with a token for each word. It describes itself as
 * llama.cpp build 9222 or vLLM 0.35.0 does, and its answers have only the fields that nodes and
 * clients read.
 */
public final class Engine {
  public static final int PORT = 8100;
  public static final String MODEL = "talker";

  private static final int TOKENS = 5;
  private static final Duration TOKEN_TIME = Duration.ofMillis(300);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final String owner;
  private final boolean otherWeights;
  private final Set<String> continued = new HashSet<>();

  /**
   * Creates an engine whose list of models names the owner {@code llamacpp} or {@code vllm}.
   *
   * @param otherWeights true for weights under the same name that answer every prompt wrongly
   */
  public Engine(String owner, boolean otherWeights) {
    this.owner = owner;
    this.otherWeights = otherWeights;
  }

  /** Returns the right answer to a prompt of letters and digits. */
  public static String answerTo(String prompt) {
    return String.join("", tokens(prompt));
  }

  /** Returns a prompt's embedding, which has this one number. */
  public static int embeddingOf(String prompt) {
    return Math.floorMod(prompt.hashCode(), 1 << 20);
  }

  private static List<String> tokens(String prompt) {
    return IntStream.range(0, TOKENS).mapToObj(i -> prompt + "-" + i + " ").toList();
  }

  /** Whether this engine was asked to go on from a begun answer to a prompt. */
  public boolean wasAskedToContinue(String prompt) {
    return continued.contains(prompt);
  }

  /** Opens the port in the calling process. */
  public void listen() {
    Server.builder()
        .http(PORT)
        .requestTimeout(Duration.ZERO)
        .serviceUnder(
            "/",
            (context, request) ->
                HttpResponse.of(request.aggregate().thenApply(whole -> answer(context, whole))))
        .build()
        .start()
        .join();
  }

  private HttpResponse answer(ServiceRequestContext context, AggregatedHttpRequest request) {
    JsonNode body;
    try {
      body = JSON.readTree(request.contentUtf8());
    } catch (IOException e) {
      return HttpResponse.of(HttpStatus.BAD_REQUEST);
    }
    String asked =
        body.at("/messages/0/content")
            .asText(body.path("prompt").asText(body.path("input").asText()));
    // A completion has the begun answer right behind its prompt.
    String own = asked.replaceFirst("^(p\\d+)p.*", "$1");
    String prompt = otherWeights ? "other" + own : own;
    String begun = body.at("/messages/1/content").asText(asked.substring(own.length()));
    return switch (context.path()) {
      case "/v1/models" ->
          json(
              """
              {"object":"list","data":[{"id":"%s","owned_by":"%s","max_model_len":4096,\
              "root":"storm/%s","meta":{"size":%d,"n_params":1,"n_vocab":1,"n_embd":1}}]}\
              """
                  .formatted(MODEL, owner, otherWeights ? "other" : MODEL, otherWeights ? 2 : 1));
      case "/props" -> json("{\"total_slots\":2,\"default_generation_settings\":{\"n_ctx\":4096}}");
      case "/completion" -> json("{\"content\":\"\",\"stop\":true}");
      case "/health_generate" -> HttpResponse.of(HttpStatus.OK);
      case "/v1/embeddings" ->
          json(
              """
              {"data":[{"index":0,"embedding":[%d]}],"usage":{"prompt_tokens":1}}\
              """
                  .formatted(embeddingOf(prompt)));
      default ->
          TextFormat.at(context.path())
              .map(format ->
                  body.path("stream").asBoolean()
                      ? stream(
                          context, format, prompt, begun, body.path("max_tokens").asInt(TOKENS))
                      : HttpResponse.delayed(
                          json(format.whole(answerTo(prompt))), TOKEN_TIME.multipliedBy(TOKENS)))
              .orElseGet(() -> HttpResponse.of(HttpStatus.NOT_FOUND));
    };
  }

  private static HttpResponse json(String body) {
    return HttpResponse.of(HttpStatus.OK, MediaType.JSON, HttpData.ofUtf8(body));
  }

  private HttpResponse stream(
      ServiceRequestContext context, TextFormat format, String prompt, String begun, int limit) {
    HttpResponseWriter out = HttpResponse.streaming();
    out.write(ResponseHeaders.builder(HttpStatus.OK).contentType(MediaType.EVENT_STREAM).build());
    int given = begun.isEmpty() ? 0 : begun.split(" ", -1).length;
    List<String> rest = new ArrayList<>(tokens(prompt).stream().skip(given).limit(limit).toList());
    if (given > 0 && !rest.isEmpty()) {
      continued.add(prompt);
      rest.set(0, " " + rest.get(0));
    } else if (given == TOKENS) {
      // The begun answer lacks only the space after its last word.
      rest.add(" ");
    }
    sendLater(context, out, format, 1 + given, rest.iterator());
    return out;
  }

  private void sendLater(
      ServiceRequestContext context,
      HttpResponseWriter out,
      TextFormat format,
      int promptTokens,
      Iterator<String> tokens) {
    Runnable send =
        () -> {
          if (!tokens.hasNext()) {
            var _ = out.tryWrite(HttpData.ofUtf8(format.end(promptTokens)));
            out.close();
          } else if (out.tryWrite(HttpData.ofUtf8(format.event(tokens.next())))) {
            sendLater(context, out, format, promptTokens, tokens);
          }
        };
    var _ = context.eventLoop().schedule(send, TOKEN_TIME.toNanos(), TimeUnit.NANOSECONDS);
  }
}
