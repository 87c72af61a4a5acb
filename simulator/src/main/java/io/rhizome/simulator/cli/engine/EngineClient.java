// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.engine;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Sends streamed chats to a real engine's OpenAI API, and times their answers. */
final class EngineClient {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(10);
  private static final int MAX_REPLY_BYTES = 1 << 20;

  /** Each of these is one token in the usual vocabularies. */
  private static final List<String> WORDS =
      List.of(
          "the river house and light small over green time water old people of road tree day"
              .split(" ", -1));

  private final URI base;
  private final String key;
  private final long startNanos = System.nanoTime();

  /** Each recording has other prompts, so that none is in the engine's cache. */
  private final SplittableRandom random = new SplittableRandom(startNanos);

  EngineClient(URI base, String key) {
    if (!key.matches("[!-~]*")) {
      throw new InputException(
          "--key-file: has spaces or other characters than a key's; put only the key into it");
    }
    this.base = base;
    this.key = key;
  }

  /** Returns the name of the engine's model, if it has exactly one. */
  String onlyModel() throws IOException {
    List<String> names = new ArrayList<>();
    String reply =
        inParallel(
                List.of(() -> {
                  try (InputStream in = send("models", "")) {
                    return text(in);
                  }
                }))
            .get(0);
    parse(reply).path("data").forEach(model -> names.add(model.path("id").asText()));
    if (names.size() != 1) {
      throw new InputException(
          "%s has the models %s; name one with --model"
              .formatted(base, Excerpt.of(names.toString())));
    }
    return names.get(0);
  }

  /** Sends chats at once, and returns a row of a recording for each. */
  List<String> chat(String model, int streams, int inputTokens, int outputTokens)
      throws IOException {
    List<Callable<String>> chats = new ArrayList<>();
    for (int i = 0; i < streams; i++) {
      ObjectNode body =
          JSON.createObjectNode()
              .put("model", model)
              .put("stream", true)
              .put("max_tokens", outputTokens)
              .put("ignore_eos", true);
      body.putObject("stream_options").put("include_usage", true);
      String words =
          random
              .ints(inputTokens, 0, WORDS.size())
              .mapToObj(WORDS::get)
              .collect(Collectors.joining(" "));
      body.putArray("messages")
          .addObject()
          .put("role", "user")
          .put("content", words + ". Write a long story with these words.");
      String request = body.toString();
      chats.add(() -> time(request));
    }
    return inParallel(chats);
  }

  private List<String> inParallel(List<Callable<String>> calls) throws IOException {
    ExecutorService threads = Executors.newFixedThreadPool(calls.size());
    try {
      List<String> results = new ArrayList<>();
      for (Future<String> call :
          threads.invokeAll(calls, ANSWER_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        results.add(call.get());
      }
      return results;
    } catch (CancellationException e) {
      throw new IOException(
          "%s has not answered in %d minutes; lower --streams, --input or --output"
              .formatted(base, ANSWER_TIMEOUT.toMinutes()),
          e);
    } catch (ExecutionException e) {
      throw new IOException(
          base + ": " + Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the recording was interrupted");
    } finally {
      threads.shutdownNow();
    }
  }

  private String time(String request) throws IOException {
    long sentNanos = System.nanoTime();
    long firstNanos = -1;
    long lastNanos = -1;
    JsonNode usage = JSON.missingNode();
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(send("chat/completions", request), StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        long nanos = System.nanoTime() - sentNanos;
        if (line.startsWith("data:") && line.contains("{")) {
          JsonNode event = parse(line.substring("data:".length()));
          if (event.hasNonNull("error")) {
            throw new IOException(
                "failed in an answer: " + Excerpt.of(event.get("error").toString()));
          }
          JsonNode delta = event.at("/choices/0/delta");
          if (firstNanos < 0
              && Stream.of("content", "reasoning_content", "reasoning")
                  .anyMatch(field -> !delta.path(field).asText("").isEmpty())) {
            firstNanos = nanos;
          }
          lastNanos = nanos;
          usage = event.hasNonNull("usage") ? event.get("usage") : usage;
        }
      }
    }
    if (usage.path("completion_tokens").asInt() < 1) {
      throw new IOException(
          "streams no token counts; record an engine that supports stream_options.include_usage");
    }
    return String.format(
        Locale.ROOT,
        "%.2f,%d,%d,%.2f,%.2f,%d",
        (sentNanos - startNanos) / 1e6,
        usage.path("prompt_tokens").asInt(),
        usage.path("completion_tokens").asInt(),
        (firstNanos < 0 ? lastNanos : firstNanos) / 1e6,
        lastNanos / 1e6,
        usage.at("/prompt_tokens_details/cached_tokens").asInt());
  }

  /** Posts the JSON, or sends a GET if it is empty. Returns the body of the response. */
  private InputStream send(String path, String json) throws IOException {
    HttpURLConnection call = (HttpURLConnection) base.resolve(path).toURL().openConnection();
    call.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
    call.setReadTimeout((int) ANSWER_TIMEOUT.toMillis());
    call.setInstanceFollowRedirects(false);
    if (!key.isEmpty()) {
      call.setRequestProperty("Authorization", "Bearer " + key);
    }
    try {
      if (!json.isEmpty()) {
        call.setRequestProperty("Content-Type", "application/json");
        call.setDoOutput(true);
        call.getOutputStream().write(json.getBytes(StandardCharsets.UTF_8));
      }
      if (call.getResponseCode() == HttpURLConnection.HTTP_OK) {
        return call.getInputStream();
      }
    } catch (ConnectException | UnknownHostException e) {
      throw new IOException("cannot be reached; start the engine, or correct the URL", e);
    }
    try (InputStream in = call.getErrorStream()) {
      throw new IOException(
          "answers %d, %s; check the URL, --model, --input and --key-file"
              .formatted(call.getResponseCode(), Excerpt.of(in == null ? "" : text(in))));
    }
  }

  private static String text(InputStream in) throws IOException {
    return new String(in.readNBytes(MAX_REPLY_BYTES), StandardCharsets.UTF_8);
  }

  private static JsonNode parse(String text) throws IOException {
    try {
      return JSON.readTree(text);
    } catch (JsonProcessingException e) {
      throw new IOException(
          "the reply %s is not of OpenAI's API; correct the URL".formatted(Excerpt.of(text)), e);
    }
  }
}
