// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.ResponseHeaders;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpResponse;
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
public final class AnswerWriter {
  private final HttpResponseWriter response;
  private final @Nullable Channel channel;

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

  /** Creates the writer of a response, which its owner closes. */
  public AnswerWriter(HttpResponseWriter response, @Nullable Channel channel) {
    this.response = response;
    this.channel = channel;
  }

  public void writeHead(ResponseHeaders headers) {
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
  public boolean tryWrite(byte[] bytes) {
    if (shortcut == null || !shortcut.isOpen()) {
      shortcut = null;
      return response.tryWrite(HttpData.wrap(bytes));
    }
    ChannelFuture write = shortcut.batcher().writeChunk(bytes);
    waitingWrite = write == null ? waitingWrite : write;
    return true;
  }

  /** Runs a task when the connection has room for more. It never runs if the connection fails. */
  public void whenConsumed(Runnable task) {
    if (shortcut == null) {
      var unused = response.whenConsumed().thenRun(task);
    } else if (waitingWrite == null || waitingWrite.isSuccess()) {
      task.run();
    } else {
      var unused =
          waitingWrite.addListener(
              write -> {
                if (write.isSuccess()) {
                  task.run();
                }
              });
    }
  }
}
