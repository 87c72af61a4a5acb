// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.engine.Continuation;
import io.rhizome.node.serving.response.EventSplitter;
import io.rhizome.node.serving.response.RequestStats;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The one reader of a streamed response at a node. It records each chunk in the request's
 * statistics. At the entry node it also splits the stream, so that a client gets only whole events.
 * Not thread-safe.
 */
final class EventParser {
  private static final byte[] NOTHING = {};

  private final RequestStats stats;
  private final boolean isEntering;

  /** Splits and keeps a stream that another engine could continue; null for other responses. */
  private final @Nullable Continuation kept;

  /** Splits any other stream of a client; null if the bytes pass as they come. */
  private @Nullable EventSplitter events;

  EventParser(InboundRequest inbound) {
    this.stats = inbound.stats();
    this.isEntering = inbound.request().isEntering();
    this.kept = inbound.forEngine().continuation();
  }

  /** Takes the head, and returns the headers for the listener. */
  Map<String, String> begin(int status, Map<String, String> headers, RequestTiming timing) {
    stats.onHead(status, headers, timing);
    Map<String, String> timed = timing.addTo(headers);
    if (kept != null) {
      return kept.begin(status, timed);
    }
    if (isEntering && EventSplitter.isStream(status, headers)) {
      events = new EventSplitter(EventSplitter.hasEventPerLine(headers));
    }
    return timed;
  }

  /** Takes the next bytes, and returns those for the listener; possibly none. */
  byte[] read(byte[] chunk, long nowNanos) {
    byte[] whole = kept != null ? kept.pass(chunk) : events != null ? events.split(chunk) : chunk;
    return record(whole, nowNanos);
  }

  /** Returns the bytes that were held back, when the engine has ended its response. */
  byte[] remainder(long nowNanos) {
    return record(
        kept != null ? kept.remainder() : events != null ? events.rest() : NOTHING, nowNanos);
  }

  private byte[] record(byte[] bytes, long nowNanos) {
    if (bytes.length > 0) {
      stats.onChunk(bytes, nowNanos);
    }
    return bytes;
  }

  /** Returns how the response is broken, if its bytes end here. */
  Optional<ServingError> breakAtEnd() {
    return kept == null ? Optional.empty() : kept.breakAtEnd();
  }

  /** Frees what is kept, and lets the readers of the statistics see them. */
  void close() {
    if (kept != null) {
      kept.close();
    }
    stats.endStream();
  }
}
