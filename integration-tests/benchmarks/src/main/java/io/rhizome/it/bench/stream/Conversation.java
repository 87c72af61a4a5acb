// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/** A chat of several turns with a real engine, which sums up the engine's counts of tokens. */
final class Conversation {
  static final int TURNS = 6;
  static final int OPENING_WORDS = 200;
  static final int TURN_WORDS = 25;

  private static final int ANSWER_TOKENS = 8;
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final String DATA = "data: ";
  private static final List<String> WORDS =
      List.of("the river stone light over green city small road under winter house old".split(" "));
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Random random;
  private final ObjectNode body = JSON.createObjectNode();
  private final ArrayNode messages = body.putArray("messages");
  private long promptTokens;
  private long cachedTokens;

  /** Creates a conversation. Those of different seeds are equally long, but share no text. */
  Conversation(String model, long seed) {
    random = new Random(seed);
    body.put("model", model).put("stream", true).put("temperature", 0);
    body.put("max_tokens", ANSWER_TOKENS).putObject("stream_options").put("include_usage", true);
  }

  /** Holds the conversation. Each turn goes to a random one of the ports. */
  Conversation hold(List<Integer> ports) throws IOException, InterruptedException {
    for (int turn = 0; turn < TURNS; turn++) {
      String text =
          random
              .ints(turn == 0 ? OPENING_WORDS : TURN_WORDS, 0, WORDS.size())
              .mapToObj(WORDS::get)
              .collect(Collectors.joining(" "));
      messages.addObject().put("role", "user").put("content", text);
      String answer = ask(ports.get(random.nextInt(ports.size())));
      messages.addObject().put("role", "assistant").put("content", answer);
    }
    return this;
  }

  private String ask(int port) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v1/chat/completions"))
            .timeout(LIMIT)
            .header("content-type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body.toString()))
            .build();
    // llama.cpp closes a connection after a stream without announcing it, so none is reused.
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    String events = http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    StringBuilder answer = new StringBuilder();
    JsonNode usage = JSON.missingNode();
    for (String line : events.lines().filter(each -> each.startsWith(DATA + "{")).toList()) {
      JsonNode event = JSON.readTree(line.substring(DATA.length()));
      answer.append(event.at("/choices/0/delta/content").asText(""));
      usage = event.hasNonNull("usage") ? event.get("usage") : usage;
    }
    JsonNode cached = usage.at("/prompt_tokens_details/cached_tokens");
    if (!cached.isNumber()) {
      throw new IOException("an answer has no count of cached tokens: " + events);
    }
    promptTokens += usage.path("prompt_tokens").asLong();
    cachedTokens += cached.asLong();
    return answer.toString();
  }

  /** Returns the share of all prompt tokens that engines took from their caches. */
  static double cachedShare(List<Conversation> held) {
    return (double) held.stream().mapToLong(one -> one.cachedTokens).sum()
        / held.stream().mapToLong(one -> one.promptTokens).sum();
  }
}
