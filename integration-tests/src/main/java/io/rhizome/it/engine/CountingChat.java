// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A streamed chat with {@link MockEngine}s, whose count shows missing and repeated text. */
public final class CountingChat implements Flow.Subscriber<String> {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final int tokens;
  private final StringBuilder text = new StringBuilder();
  private final Set<String> ids = new HashSet<>();
  private final CompletableFuture<HttpHeaders> head = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private long lastNanos = System.nanoTime();
  private long firstTokenNanos;
  private long longestPauseNanos;
  private int reportedTokens;
  private boolean done;
  private String error = "";

  private CountingChat(int tokens) {
    this.tokens = tokens;
  }

  /** Sends a chat for that many tokens. {@code request} has the address and the key. */
  public static CountingChat start(
      HttpClient http, HttpRequest.Builder request, String model, String prompt, int tokens) {
    ObjectNode body = JSON.createObjectNode().put("model", model).put("stream", true);
    body.put("max_tokens", tokens).putObject("stream_options").put("include_usage", true);
    body.putArray("messages").addObject().put("role", "user").put("content", prompt);
    CountingChat chat = new CountingChat(tokens);
    var _ =
        http.sendAsync(
                request.POST(HttpRequest.BodyPublishers.ofString(body.toString())).build(),
                info -> {
                  chat.head.complete(info.headers());
                  return HttpResponse.BodySubscribers.fromLineSubscriber(chat);
                })
            .whenComplete((response, failure) -> chat.end(failure));
    return chat;
  }

  /** Returns a request for the chats of a port on loopback. */
  public static HttpRequest.Builder at(int port) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v1/chat/completions"))
        .version(HttpClient.Version.HTTP_1_1)
        .header("content-type", "application/json");
  }

  @Override
  public void onSubscribe(Flow.Subscription subscription) {
    subscription.request(Long.MAX_VALUE);
  }

  @Override
  public synchronized void onNext(String line) {
    if (line.equals("data: [DONE]")) {
      done = true;
    } else if (line.contains("\"error\"")) {
      error = line;
    } else if (line.startsWith("data: ")) {
      try {
        read(JSON.readTree(line.substring("data: ".length())));
      } catch (IOException e) {
        error = "not JSON: " + line;
      }
    }
  }

  private void read(JsonNode event) {
    ids.add(event.path("id").asText());
    reportedTokens = event.at("/usage/completion_tokens").asInt(reportedTokens);
    String more = event.at("/choices/0/delta/content").asText("");
    if (!more.isEmpty()) {
      long now = System.nanoTime();
      if (text.isEmpty()) {
        firstTokenNanos = now - lastNanos;
      } else {
        longestPauseNanos = Math.max(longestPauseNanos, now - lastNanos);
      }
      lastNanos = now;
      text.append(more);
    }
  }

  @Override
  public void onError(Throwable failure) {
    end(failure);
  }

  @Override
  public void onComplete() {}

  private synchronized void end(@Nullable Throwable failure) {
    error = failure == null ? error : failure.toString();
    ended.complete(null);
  }

  public synchronized String text() {
    return text.toString();
  }

  /** Returns a header of an answer that has begun. */
  public String header(String name) {
    return head.join().firstValue(name).orElse("");
  }

  public boolean hasEnded() {
    return ended.isDone();
  }

  /** Returns what is wrong with the answer; empty if it is whole, with one id and its usage. */
  public synchronized Optional<String> defect() {
    if (!done || !error.isEmpty()) {
      return Optional.of(error.isEmpty() ? "it has no end" : error);
    }
    String whole = IntStream.range(0, tokens).mapToObj(i -> i + " ").collect(Collectors.joining());
    return whole.contentEquals(text) && ids.size() == 1 && reportedTokens == tokens
        ? Optional.empty()
        : Optional.of("ids %s, %d tokens, text '%s'".formatted(ids, reportedTokens, text));
  }

  public synchronized Duration firstToken() {
    return Duration.ofNanos(firstTokenNanos);
  }

  /** The longest time between two tokens. */
  public synchronized Duration longestPause() {
    return Duration.ofNanos(longestPauseNanos);
  }
}
