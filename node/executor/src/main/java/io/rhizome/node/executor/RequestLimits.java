// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;

/**
 * The limits of requests and answers that hold on several paths: where a model runs, on a hop, and
 * where the answers of a shared request are joined. A request's own size is the setting {@code
 * request.maxBytes}.
 */
public final class RequestLimits {
  /** The texts or recordings of one request. Each has a memory overhead. */
  public static final int MAX_ROWS = 16_384;

  /** The classes of one answer. Each takes about 100 bytes while the answer is built. */
  public static final int MAX_CLASSES = 1 << 18;

  /** The outputs of one model call are copied to the heap, and may take a third of it. */
  public static final long MAX_OUTPUT_BYTES = Runtime.getRuntime().maxMemory() / 3;

  /** An answer from parts may take an eighth of the heap, because joining them copies it. */
  public static final long MAX_JOINED_BYTES = Runtime.getRuntime().maxMemory() / 8;

  /** Bounds what nodes add to a request or to tensors: names, shapes, headers and parameters. */
  private static final int ENVELOPE_BYTES = 1 << 20;

  private RequestLimits() {}

  /** Returns the size limit of a message between nodes that carries this much content. */
  public static int withEnvelope(long contentBytes) {
    return (int) Math.min(Integer.MAX_VALUE, contentBytes + ENVELOPE_BYTES);
  }

  /** Fails with {@code INVALID_ARGUMENT} if the outputs of a model call are too large. */
  public static void requireOutputs(long bytes) throws InferenceException {
    if (bytes > MAX_OUTPUT_BYTES) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "the model's outputs take %d bytes, at most %d are allowed: send a smaller input, or raise RHIZOME_HEAP"
              .formatted(bytes, MAX_OUTPUT_BYTES));
    }
  }
}
