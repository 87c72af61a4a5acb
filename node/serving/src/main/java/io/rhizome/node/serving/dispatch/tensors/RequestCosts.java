// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.tensors;

import com.google.protobuf.ByteString;
import io.rhizome.mesh.v1.ModelCost;
import io.rhizome.scheduler.Cost;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the work of a request from its bytes and counts, and converts a {@link Cost} for peers.
 * The entry node and the holder use the same estimate, so its bias cancels out.
 */
public final class RequestCosts {
  private static final ByteString TEXT = ByteString.copyFromUtf8("text");
  private static final ByteString QUESTION = ByteString.copyFromUtf8("question");
  private static final ByteString AUDIO = ByteString.copyFromUtf8("audio");
  private static final int BYTES_PER_TOKEN = 4;

  /** Models cut a long text, and few read more than this. */
  private static final int MAX_TOKENS_PER_TEXT = 2_048;

  /** A second of sound with 16 bits at 16 kHz. */
  private static final int BYTES_PER_SECOND = 32_000;

  private RequestCosts() {}

  /** Returns the work of a request for tensors, at least 1. */
  public static long workOf(TensorMessage message) {
    long rows = message.countRows();
    if (message.hasInput(TEXT)) {
      // A question is asked of all of a text.
      return workOfTexts(message.hasInput(QUESTION) ? message.size() : rows, message.size());
    }
    boolean isLongSound = message.size() / BYTES_PER_SECOND > rows && message.hasInput(AUDIO);
    return Cost.ROW_WORK * (isLongSound ? message.size() / BYTES_PER_SECOND : rows);
  }

  /** Returns the work of one row of an input, at least 1. */
  public static long workOfRow(String input, int bytes) {
    return switch (input) {
      case "text", "text_pair" -> workOfTexts(1, bytes);
      case "audio" -> Cost.ROW_WORK * Math.max(1L, bytes / BYTES_PER_SECOND);
      default -> Cost.ROW_WORK;
    };
  }

  /** Returns the work of texts that have this many bytes together, at least 1. */
  public static long workOfTexts(long count, long bytes) {
    return Math.max(1, Math.min(bytes / BYTES_PER_TOKEN, count * MAX_TOKENS_PER_TEXT));
  }

  public static @Nullable ModelCost toMessage(@Nullable Cost cost) {
    return cost == null
        ? null
        : ModelCost.newBuilder()
            .setFixedNanos(cost.fixedNanos())
            .setNanosPerWork(cost.nanosPerWork())
            .setIdleNanos(cost.idleNanos())
            .setSkippedQueueNanos(cost.skippedQueueNanos())
            .build();
  }

  public static @Nullable Cost fromMessage(@Nullable ModelCost cost) {
    return cost == null
        ? null
        : new Cost(
            cost.getFixedNanos(),
            cost.getNanosPerWork(),
            cost.getIdleNanos(),
            cost.getSkippedQueueNanos());
  }
}
