// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.netty.channel.Channel;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A streamed answer as its client sees it. Changed by the client's event loop; other threads may
 * read all of it once {@link #ended} is complete, and {@link #tokens} at any time.
 */
final class Chat {
  /** The end of a stream. */
  enum Ending {
    /** The stream ended with its completion event. */
    DONE,
    /** The client got an error event, or an error instead of a stream. */
    ERROR,
    /** The stream ended without a completion or error event. */
    SILENT,
    /** The client left. */
    CANCELLED
  }

  private final long startNanos = System.nanoTime();
  private final CompletableFuture<Chat> ended = new CompletableFuture<>();
  private final StringBuilder line = new StringBuilder();
  private @Nullable Channel connection;
  private volatile int tokens;
  private long firstNanos;
  private long endNanos;
  private Ending ending = Ending.SILENT;
  private String error = "";

  /** Parses the next chunk of the body. */
  void receive(CharSequence text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '\n') {
        receiveLine(line.toString());
        line.setLength(0);
      } else {
        line.append(c);
      }
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // Only the event loop writes.
  private void receiveLine(String event) {
    if (event.contains("\"content\":\"")) {
      tokens++;
      if (tokens == 1) {
        firstNanos = System.nanoTime();
      }
    } else if (event.startsWith("data: [DONE]")) {
      ending = Ending.DONE;
    } else if (event.contains("\"error\"")) {
      fail(event);
    }
  }

  /** Records an error response. */
  void fail(String words) {
    ending = Ending.ERROR;
    error = words;
  }

  /** Records the end of the response. */
  void end() {
    endNanos = System.nanoTime();
    ended.complete(this);
  }

  /** Records the connection that carries the response. */
  void comeBy(Channel channel) {
    connection = channel;
  }

  /** Closes the connection, unless the answer has ended. */
  void cancel() {
    if (connection != null && !ended.isDone()) {
      ending = Ending.CANCELLED;
      end();
      var _ = connection.close();
    }
  }

  CompletableFuture<Chat> ended() {
    return ended;
  }

  int tokens() {
    return tokens;
  }

  Ending ending() {
    return ending;
  }

  String error() {
    return error;
  }

  long startNanos() {
    return startNanos;
  }

  /** Returns the time to the first token, which must have arrived. */
  long firstTokenNanos() {
    return firstNanos - startNanos;
  }

  long endNanos() {
    return endNanos;
  }
}
