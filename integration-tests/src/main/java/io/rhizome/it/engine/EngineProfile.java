// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The kind, size and speed of a {@link MockEngine}.
 *
 * @param name the {@code system_fingerprint} of each response
 * @param kind selects the health, model list and metrics endpoints
 * @param port the loopback port; 0 for any free port
 * @param models the engine's own model names
 * @param contextTokens the maximum length of prompt and response together
 * @param images true if messages may contain images
 * @param slots the maximum batch size; further sequences wait
 * @param prefillPerSecond the uncached prompt tokens processed per second
 * @param stepMillis the base duration of a step, in which each running sequence gets a token
 * @param stepMillisEach the time that each running sequence adds to a step
 * @param cacheTokens the size of the prefix cache
 * @param tokenChars the minimum length of a token's text, which is padded with spaces
 */
public record EngineProfile(
    String name,
    Kind kind,
    int port,
    List<String> models,
    int contextTokens,
    boolean images,
    int slots,
    double prefillPerSecond,
    double stepMillis,
    double stepMillisEach,
    int cacheTokens,
    int tokenChars) {
  /** The product that the mock imitates. */
  public enum Kind {
    /** Also serves Ollama's routes under {@code /api}. */
    OLLAMA,
    /** Has {@code /health}, {@code /props} and {@code /slots}. */
    LLAMA_CPP,
    /** Has {@code /health} and {@code /metrics}. Sends the head of a stream before the prefill. */
    VLLM,
    /** Serves only the OpenAI routes. */
    LM_STUDIO
  }

  /**
   * Parses {@code key=value} settings whose keys are the component names. The value of {@code
   * models} is comma-separated. The defaults describe a fast Ollama with the model {@code
   * llama3.2:3b}.
   */
  public static EngineProfile of(String... settings) {
    Map<String, String> given = new HashMap<>();
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      if (parts.length < 2) {
        throw new IllegalArgumentException("'" + setting + "' is not of the form key=value");
      }
      given.put(parts[0], parts[1]);
    }
    EngineProfile profile =
        new EngineProfile(
            take(given, "name", "mock"),
            Kind.valueOf(take(given, "kind", "ollama").toUpperCase(Locale.ROOT)),
            Integer.parseInt(take(given, "port", "0")),
            List.of(take(given, "models", "llama3.2:3b").split(",")),
            Integer.parseInt(take(given, "contextTokens", "4096")),
            Boolean.parseBoolean(take(given, "images", "false")),
            Integer.parseInt(take(given, "slots", "64")),
            Double.parseDouble(take(given, "prefillPerSecond", "1000000")),
            Double.parseDouble(take(given, "stepMillis", "1")),
            Double.parseDouble(take(given, "stepMillisEach", "0")),
            Integer.parseInt(take(given, "cacheTokens", "100000")),
            Integer.parseInt(take(given, "tokenChars", "0")));
    if (!given.isEmpty()) {
      throw new IllegalArgumentException("a mock engine has no settings " + given.keySet());
    }
    return profile;
  }

  private static String take(Map<String, String> given, String key, String absent) {
    String value = given.remove(key);
    return value == null ? absent : value;
  }
}
