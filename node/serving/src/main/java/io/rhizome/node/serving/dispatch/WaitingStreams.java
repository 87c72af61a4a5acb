// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the streams that wait until an engine begins to answer. No tenant may take all places or
 * all request memory, nor may the class {@code batch}: other requests must still reach the engines'
 * queues, which put them in order. Thread-safe.
 */
final class WaitingStreams {
  static final int MAX_STREAMS = 1_024;

  /** The places that one tenant, or all batch requests together, may take. */
  static final int MAX_OF_SHARE = MAX_STREAMS / 4 * 3;

  private final long maxBytesOfShare;
  private final Map<String, Share> tenants = new HashMap<>();
  private final Share batch = new Share();
  private int count;

  private final class Share {
    int streams;
    long bytes;

    boolean hasRoomFor(int more) {
      return streams == 0 || (streams < MAX_OF_SHARE && bytes + more <= maxBytesOfShare);
    }
  }

  /** Creates the bounds for a memory budget. */
  WaitingStreams(long budgetBytes) {
    // Less than half, because the node of an engine may hold a second, edited copy of each body.
    this.maxBytesOfShare = budgetBytes / 5 * 2;
  }

  /** Takes a place for a request with a body of that size. Returns the refusal, or null. */
  synchronized @Nullable String enter(Request request, int bytes) {
    String tenant = request.client().tenant();
    Share own = tenants.get(tenant);
    if (count == MAX_STREAMS) {
      return MAX_STREAMS + " requests wait for engines already";
    }
    if (own != null && !own.hasRoomFor(bytes)) {
      return "tenant '" + tenant + "' has as many requests waiting for engines as this node takes";
    }
    if (request.priority() == Priority.BATCH && !batch.hasRoomFor(bytes)) {
      return "as many batch requests wait for engines as this node takes";
    }
    change(request, 1, bytes);
    return null;
  }

  /** Frees the place that {@link #enter} took. */
  synchronized void leave(Request request, int bytes) {
    change(request, -1, -bytes);
  }

  private void change(Request request, int streams, int bytes) {
    count += streams;
    if (request.priority() == Priority.BATCH) {
      batch.streams += streams;
      batch.bytes += bytes;
    }
    String tenant = request.client().tenant();
    if (!tenant.isEmpty()) {
      Share own = tenants.computeIfAbsent(tenant, first -> new Share());
      own.streams += streams;
      own.bytes += bytes;
      if (own.streams == 0) {
        tenants.remove(tenant);
      }
    }
  }
}
