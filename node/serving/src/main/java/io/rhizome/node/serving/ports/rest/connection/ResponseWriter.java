// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpResponse;
import io.rhizome.node.serving.api.openai.ResponseRelay;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes the head and the body of a streamed answer. One call at a time, on any thread.
 *
 * <p>Armeria's layers cost a token more than its system call does. So the body goes straight to the
 * {@link WriteBatcher} of an HTTP/1.1 connection, if the head has arrived there at once. Other
 * answers pass through Armeria: those of HTTP/2, of known length, or behind a pipelined one. So
 * does the rest of an answer after a part that came on another thread, which keeps the order.
 * Decorators therefore may change the head of such an answer, but not its body.
 */
public final class ResponseWriter implements ResponseRelay.Client {
  /** The number of chunks that may be on their way to the client. */
  private static final int WINDOW = 16;

  /** Demand is renewed for this many chunks at once, because it passes through every layer. */
  private static final int RENEWAL = WINDOW / 2;

  private final HttpResponseWriter response;
  private final @Nullable Channel channel;
  private final StreamHandle source;
  private final Heads heads;

  /** The number of chunks that were sent since demand was last renewed. */
  private int sentChunks;

  /** Null while the body passes through Armeria. */
  private @Nullable Shortcut shortcut;

  /** The last chunk that had to wait for the socket. */
  private @Nullable ChannelFuture waitingWrite;

  private record Shortcut(EventLoop loop, WriteBatcher batcher, HttpResponse head) {
    @SuppressWarnings("ReferenceEquality") // The next answer may have an equal head.
    boolean isOpen() {
      return loop.inEventLoop() && batcher.chunkedAnswer() == head;
    }
  }

  /** Makes the head of a response. */
  public interface Heads {
    ResponseHeaders of(int status, Map<String, String> headers);
  }

  /** Creates the writer of a response. It asks {@code source} for chunks as the client reads. */
  public ResponseWriter(
      HttpResponseWriter response, @Nullable Channel channel, StreamHandle source, Heads heads) {
    this.response = response;
    this.channel = channel;
    this.source = source;
    this.heads = heads;
    source.request(WINDOW);
  }

  @Override
  public void begin(int status, Map<String, String> headers) {
    writeHead(heads.of(status, headers));
  }

  @Override
  public void send(byte[] bytes) {
    boolean open = bytes.length == 0 || tryWrite(bytes);
    if (open && ++sentChunks == RENEWAL) {
      sentChunks = 0;
      whenConsumed(() -> source.request(RENEWAL));
    }
  }

  @Override
  public void end(Map<String, String> trailers) {
    if (!trailers.isEmpty()) {
      var _ = response.tryWrite(HttpHeaders.builder().add(trailers.entrySet()).build());
    }
    response.close();
  }

  @Override
  public void reset() {
    response.close(ClosedStreamException.get());
  }

  void writeHead(ResponseHeaders headers) {
    WriteBatcher batcher =
        channel != null && channel.eventLoop().inEventLoop()
            ? channel.pipeline().get(WriteBatcher.class)
            : null;
    boolean free = batcher != null && batcher.chunkedAnswer() == null;
    if (response.tryWrite(headers) && free && channel != null && batcher != null) {
      HttpResponse head = batcher.chunkedAnswer();
      shortcut = head == null ? null : new Shortcut(channel.eventLoop(), batcher, head);
    }
  }

  /**
   * Writes the next bytes, of which there is at least one. Returns false after the answer's end.
   */
  boolean tryWrite(byte[] bytes) {
    if (shortcut == null || !shortcut.isOpen()) {
      shortcut = null;
      return response.tryWrite(HttpData.wrap(bytes));
    }
    ChannelFuture write = shortcut.batcher().writeChunk(bytes);
    waitingWrite = write == null ? waitingWrite : write;
    return true;
  }

  /** Runs a task when the connection has room for more. It never runs if the connection fails. */
  void whenConsumed(Runnable task) {
    if (shortcut == null) {
      var _ = response.whenConsumed().thenRun(task);
    } else if (waitingWrite == null || waitingWrite.isSuccess()) {
      task.run();
    } else {
      var _ =
          waitingWrite.addListener(write -> {
            if (write.isSuccess()) {
              task.run();
            }
          });
    }
  }
}
