// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.Manifest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The manifest parameters of a GGUF model. They let a node estimate the model's memory without its
 * files.
 *
 * @param contextTokens the longest prompt with its answer
 * @param parallel the number of requests that run at once, each with a context of its own
 * @param threads the number of CPU threads; 0 leaves the choice to llama.cpp
 * @param cacheBytesPerToken the size of one token's keys and values in all layers
 * @param embeddings true if the model computes embeddings instead of text
 * @param rerank true if the model scores documents for a query
 * @param checkpointBytes the size of one saved state of a sliding-window or recurrent model
 * @param batchBytesPerToken the buffers for one token of a text whose embedding is computed
 */
public record GgufOptions(
    int contextTokens,
    int parallel,
    int threads,
    int cacheBytesPerToken,
    boolean embeddings,
    boolean rerank,
    int checkpointBytes,
    int batchBytesPerToken) {
  /** The engine's name in manifests. */
  public static final String ENGINE = "gguf";

  private static final String CONTEXT = "context";
  private static final String PARALLEL = "parallel";
  private static final String THREADS = "threads";
  private static final String CACHE = "cache_bytes_per_token";
  private static final String EMBEDDINGS = "embeddings";
  private static final String RERANK = "rerank";
  private static final String CHECKPOINT = "checkpoint_bytes";
  private static final String BATCH = "batch_bytes_per_token";
  private static final List<String> NAMES =
      List.of(CONTEXT, PARALLEL, THREADS, CACHE, EMBEDDINGS, RERANK, CHECKPOINT, BATCH);

  /** The states that llama.cpp saves for each slot. Two let a conversation's next turn resume. */
  public static final int CHECKPOINTS = 2;

  /** llama.cpp's number for the pooling of a reranker. */
  private static final int POOLING_RANK = 4;

  private static final int MAX_NUMBER = 999_999_999;

  private static final int DEFAULT_CONTEXT_TOKENS = 4_096;
  private static final int DEFAULT_PARALLEL = 2;
  public static final int MAX_PARALLEL = 64;
  private static final int MAX_CONTEXT_TOKENS = 1 << 24;
  private static final int MAX_THREADS = 512;
  private static final int MAX_CACHE_BYTES_PER_TOKEN = 1 << 28;

  /** The memory of the server itself and of its compute buffers. */
  private static final long PROCESS_BYTES = 128 << 20;

  /** Returns whether a model is a GGUF model, which answers OpenAI's API instead of tensors. */
  public static boolean isGguf(Manifest manifest) {
    return manifest.engine().equals(ENGINE);
  }

  /** Returns whether a GGUF model with these parameters is a ranker. */
  public static boolean ranks(Map<String, String> parameters) {
    return Boolean.parseBoolean(parameters.get(RERANK));
  }

  /** Returns whether a GGUF model with these parameters is an embedder. */
  public static boolean makesVectors(Map<String, String> parameters) {
    return Boolean.parseBoolean(parameters.get(EMBEDDINGS)) && !ranks(parameters);
  }

  /** Returns the parameters for a file with these properties; 0 stands for an unknown context. */
  public static Map<String, String> defaults(
      long trainedTokens,
      long cacheBytesPerToken,
      long pooling,
      long checkpointBytes,
      long batchBytesPerToken) {
    long context =
        trainedTokens > 0
            ? Math.min(trainedTokens, DEFAULT_CONTEXT_TOKENS)
            : DEFAULT_CONTEXT_TOKENS;
    Map<String, String> parameters =
        new TreeMap<>(
            Map.of(
                CONTEXT,
                Long.toString(context),
                CACHE,
                Long.toString(cacheBytesPerToken),
                EMBEDDINGS,
                Boolean.toString(pooling > 0)));
    if (pooling == POOLING_RANK) {
      parameters.put(RERANK, "true");
    }
    if (checkpointBytes > 0) {
      parameters.put(CHECKPOINT, Long.toString(Math.min(checkpointBytes, MAX_NUMBER)));
    }
    if (batchBytesPerToken > 0) {
      parameters.put(BATCH, Long.toString(batchBytesPerToken));
    }
    return parameters;
  }

  /** Fails with {@code UNLOADABLE} if a parameter is unknown or invalid. */
  public static void validate(Map<String, String> parameters) throws InferenceException {
    for (String name : parameters.keySet()) {
      if (!NAMES.contains(name)) {
        throw new InferenceException(
            Code.UNLOADABLE,
            "GGUF models have no parameter '%s'; use one of %s".formatted(name, NAMES));
      }
    }
    var _ = of(parameters);
  }

  /** Ignores unknown parameters, because one placement may set them for several engines. */
  public static GgufOptions of(Map<String, String> parameters) throws InferenceException {
    boolean rerank = flag(parameters, RERANK);
    return new GgufOptions(
        number(parameters, CONTEXT, DEFAULT_CONTEXT_TOKENS, 1, MAX_CONTEXT_TOKENS),
        number(parameters, PARALLEL, DEFAULT_PARALLEL, 1, MAX_PARALLEL),
        number(parameters, THREADS, 0, 0, MAX_THREADS),
        number(parameters, CACHE, 0, 0, MAX_CACHE_BYTES_PER_TOKEN),
        flag(parameters, EMBEDDINGS) || rerank,
        rerank,
        number(parameters, CHECKPOINT, 0, 0, MAX_NUMBER),
        number(parameters, BATCH, 0, 0, MAX_CACHE_BYTES_PER_TOKEN));
  }

  private static boolean flag(Map<String, String> parameters, String name)
      throws InferenceException {
    String text = parameters.getOrDefault(name, "false");
    if (!text.matches("true|false")) {
      throw invalid(name, "true or false", text);
    }
    return Boolean.parseBoolean(text);
  }

  /** Returns the memory that a model needs besides its weights; 0 for other engines. */
  public static long runtimeBytes(Manifest manifest) {
    if (!isGguf(manifest)) {
      return 0;
    }
    try {
      GgufOptions options = of(manifest.parameters());
      long buffers =
          options.embeddings()
              ? (long) options.contextTokens() * options.batchBytesPerToken()
              : (long) CHECKPOINTS * options.parallel() * options.checkpointBytes();
      return PROCESS_BYTES + options.totalTokens() * options.cacheBytesPerToken() + buffers;
    } catch (InferenceException e) {
      return 0; // The load reports the invalid parameter.
    }
  }

  public long totalTokens() {
    return (long) contextTokens * parallel;
  }

  private static int number(
      Map<String, String> parameters, String name, int absent, int min, int max)
      throws InferenceException {
    String text = parameters.getOrDefault(name, Integer.toString(absent));
    int value = text.matches("\\d{1,9}") ? Integer.parseInt(text) : -1;
    if (value < min || value > max) {
      throw invalid(name, "a whole number from " + min + " to " + max, text);
    }
    return value;
  }

  private static InferenceException invalid(String name, String expected, String value) {
    return new InferenceException(
        Code.UNLOADABLE, "parameter '%s' must be %s, not '%s'".formatted(name, expected, value));
  }
}
