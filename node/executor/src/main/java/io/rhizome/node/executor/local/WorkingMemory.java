// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.Headroom;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;

/**
 * Reserves the native memory of model calls in the process's {@link Headroom}. Calls that are large
 * even for one row, such as a text of 8,192 tokens, also run one at a time in their order of
 * arrival. Thread-safe.
 */
final class WorkingMemory {
  /** Calls with less attention need no turn. A text of 512 tokens takes about 25 MiB. */
  static final long LARGE_BYTES = 256L << 20;

  /** The activations of one token: about ten vectors of BERT's 768 floats. */
  private static final long BYTES_PER_TOKEN = 32 << 10;

  /** Twelve heads have two floats each for each pair of tokens. */
  private static final long BYTES_PER_TOKEN_PAIR = 96;

  /** The first layers of a convolutional network hold about 48 floats for each pixel. */
  private static final int BYTES_PER_PIXEL = 192;

  /** The first layers of wav2vec2 hold three tensors of 512 floats for every five samples. */
  private static final int SOUND_FACTOR = 300;

  /** Any other input is copied, and gives about two tensors of its size. */
  private static final int OTHER_FACTOR = 3;

  private static final int IMAGE_RANK = 4;
  private static final int MAX_CHANNELS = 4;

  /** Strides do not shrink a shorter side in proportion, and padding counts for more. */
  private static final int MIN_SIDE_PIXELS = 256;

  /** A smaller model has no layers that widen its input. */
  private static final long MIN_LAYERED_BYTES = 4 << 10;

  /** How often a waiting call looks whether it is still wanted. */
  private static final long POLL_MILLIS = 50;

  /** The most requests that wait. Each holds threads and its inputs. */
  static final int MAX_WAITING = 8;

  /** The thread whose turn it is, followed by those that wait, with their requests' signals. */
  private final Map<Thread, StopSignal> line = new LinkedHashMap<>();

  private final IntConsumer onWaiting;

  /** A model call. */
  @FunctionalInterface
  interface Call<T> {
    T run() throws InferenceException;
  }

  /**
   * Creates a guard.
   *
   * @param onWaiting gets the number of waiting threads after each change; must not block
   */
  WorkingMemory(IntConsumer onWaiting) {
    this.onWaiting = onWaiting;
  }

  /**
   * Estimates the memory of a call from its inputs.
   *
   * @param attentionBytes the memory of attention if the model's task knows it, else 0
   * @param modelBytes the size of the model's files
   * @param layerBytesPerPixel the model's own bound for an image; infinite if it has none
   */
  static long estimate(
      List<Tensor> inputs, long attentionBytes, long modelBytes, double layerBytesPerPixel) {
    if (modelBytes < MIN_LAYERED_BYTES) {
      return attentionBytes
          + OTHER_FACTOR * inputs.stream().mapToLong(input -> input.data().remaining()).sum();
    }
    double bytes = attentionBytes;
    for (Tensor input : inputs) {
      List<Long> shape = input.shape();
      double size = input.data().remaining();
      if (input.name().equals("attention_mask") && shape.size() == 2) {
        double pairs = attentionBytes == 0 ? shape.get(1) : 0;
        bytes +=
            (BYTES_PER_TOKEN + BYTES_PER_TOKEN_PAIR * pairs)
                * shape.get(0)
                * newTokens(inputs, shape.get(1));
      } else if (input.name().equals("input_values") && shape.size() == 2) {
        bytes += SOUND_FACTOR * size;
      } else if (shape.size() >= IMAGE_RANK && !input.name().startsWith("past")) {
        // The channels come first or last, and are fewer than the pixels of a side.
        long channels = Math.max(1, Math.min(shape.get(1), shape.get(shape.size() - 1)));
        double pixels = (double) Tensors.elements(shape) / channels;
        double layers = BYTES_PER_PIXEL * pixels;
        if (channels <= MAX_CHANNELS && isWideAndHigh(shape)) {
          layers = Math.min(layers, size + layerBytesPerPixel * pixels);
        }
        bytes += Math.max(OTHER_FACTOR * size, layers);
      } else {
        bytes += OTHER_FACTOR * size;
      }
    }
    return (long) bytes;
  }

  private static boolean isWideAndHigh(List<Long> shape) {
    return shape.stream().skip(1).filter(side -> side >= MIN_SIDE_PIXELS).count() == 2;
  }

  /** Returns the tokens that a call computes. A decoder's mask also covers its cached ones. */
  private static long newTokens(List<Tensor> inputs, long masked) {
    for (Tensor input : inputs) {
      if (input.name().equals("input_ids") && input.shape().size() == 2) {
        return Math.min(masked, input.shape().get(1));
      }
    }
    return masked;
  }

  /**
   * Runs a call that takes about {@code bytes}, of which attention takes {@code attentionBytes}.
   * Blocks.
   *
   * @throws InferenceException as {@link Headroom#reserve}, or {@code OVERLOADED} if too many calls
   *     wait
   */
  <T> T run(long bytes, long attentionBytes, StopSignal stop, Call<T> call)
      throws InferenceException {
    if (attentionBytes < LARGE_BYTES) {
      return runReserved(bytes, call);
    }
    try {
      awaitTurn(stop);
      return runReserved(bytes, call);
    } finally {
      leaveLine();
    }
  }

  private static <T> T runReserved(long bytes, Call<T> call) throws InferenceException {
    Headroom.current().reserve(0, bytes);
    try {
      return call.run();
    } finally {
      Headroom.current().release();
    }
  }

  private synchronized void leaveLine() {
    boolean hadTurn = hasTurn();
    StopSignal request = line.remove(Thread.currentThread());
    if (request != null) {
      // The other parts of this request go to the back, so that requests take turns.
      for (Thread thread : line.keySet().stream().skip(hadTurn ? 0 : 1).toList()) {
        if (line.remove(thread, request)) {
          line.put(thread, request);
        }
      }
      onWaiting.accept(Math.max(0, line.size() - 1));
      notifyAll();
    }
  }

  private boolean hasTurn() {
    return !line.isEmpty() && Thread.currentThread().equals(line.keySet().iterator().next());
  }

  private synchronized void awaitTurn(StopSignal stop) throws InferenceException {
    if (!line.containsValue(stop) && Set.copyOf(line.values()).size() > MAX_WAITING) {
      throw new InferenceException(
          Code.OVERLOADED, MAX_WAITING + " long inputs already wait for memory; try again later");
    }
    line.put(Thread.currentThread(), stop);
    onWaiting.accept(line.size() - 1);
    try {
      while (!hasTurn()) {
        stop.check();
        wait(POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InferenceException(Code.CLOSED, "interrupted while it waited for memory", e);
    }
  }
}
