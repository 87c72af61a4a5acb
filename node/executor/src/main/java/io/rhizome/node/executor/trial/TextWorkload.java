// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.trial;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * A language model that continues a text with its likeliest tokens.
 *
 * @param comparedTokens the first tokens, which must be the same on each device
 */
record TextWorkload(Manifest manifest, Path directory, int comparedTokens) implements Workload {
  static final int TOKENS = 16;

  private static final int LIMIT_MILLIS = 300_000;
  private static final String REQUEST =
      """
      {"prompt": "The capital of France is", "n_predict": %d, "temperature": 0,
       "ignore_eos": true, "cache_prompt": false, "return_tokens": true}
      """
          .formatted(TOKENS);

  static TextWorkload of(Path file, int comparedTokens) throws IOException {
    Manifest manifest =
        new Manifest(
            "trial",
            1,
            GgufOptions.ENGINE,
            List.of(GpuTrial.describe(file)),
            List.of(TensorSpec.parse("request:BYTES[1]")),
            List.of(TensorSpec.parse("response:BYTES[1]")),
            new TreeMap<>(Map.of("context", "256", "parallel", "1")));
    return new TextWorkload(manifest, file.toAbsolutePath().resolveSibling(""), comparedTokens);
  }

  @Override
  public int items() {
    return TOKENS;
  }

  @Override
  public String unit() {
    return "tokens";
  }

  /** Returns the hexadecimal digits of the tokens, so that no tolerance hides another token. */
  @Override
  public double[] run(Executor executor, Digest model) throws InferenceException, IOException {
    ModelServer server = executor.server(model);
    ModelServer.Instance instance = server.acquire();
    JsonNode tokens;
    try {
      tokens = complete(instance).path("tokens");
    } finally {
      server.release();
    }
    if (tokens.size() < TOKENS) {
      throw new IOException("llama-server returned " + tokens.size() + " of " + TOKENS + " tokens");
    }
    return IntStream.range(0, comparedTokens)
        .map(i -> tokens.get(i).asInt())
        .flatMap(token -> IntStream.range(0, Integer.SIZE / 4).map(i -> (token >> (4 * i)) & 15))
        .asDoubleStream()
        .toArray();
  }

  private static JsonNode complete(ModelServer.Instance instance) throws IOException {
    HttpURLConnection call =
        (HttpURLConnection)
            URI.create(instance.url() + "/completion").toURL().openConnection(Proxy.NO_PROXY);
    try {
      call.setReadTimeout(LIMIT_MILLIS);
      call.setRequestProperty("Authorization", "Bearer " + instance.key());
      call.setRequestProperty("Content-Type", "application/json");
      call.setDoOutput(true);
      try (OutputStream out = call.getOutputStream()) {
        out.write(REQUEST.getBytes(StandardCharsets.UTF_8));
      }
      try (InputStream in = call.getInputStream()) {
        return new ObjectMapper().readTree(in);
      }
    } finally {
      call.disconnect();
    }
  }
}
