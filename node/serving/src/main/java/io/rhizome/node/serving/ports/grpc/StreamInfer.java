// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelStreamInferResponse;
import io.rhizome.node.serving.dispatch.tensors.InferMessage;
import io.rhizome.node.serving.ingress.ResponseParts;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * {@code ModelStreamInfer}: serves each request of a stream as {@code ModelInfer} does, several at
 * once, and answers them in their order. A request that fails does not end the stream. Parts of
 * generated text are sent as they come, before the last response of their request.
 */
final class StreamInfer implements ServerCallHandler<byte[], InputStream> {
  /** The maximum number of unanswered requests per stream. */
  private static final int WINDOW = 8;

  private final Body body;

  /** Begins to serve one request, in the context of its call. */
  @FunctionalInterface
  interface Body {
    Cancellable serve(
        byte[] message, Metadata headers, ResponseParts parts, ResponseListener listener);
  }

  private record Part(ModelInferResponse response, Runnable onSent) {}

  StreamInfer(Body body) {
    this.body = body;
  }

  @Override
  public ServerCall.Listener<byte[]> startCall(
      ServerCall<byte[], InputStream> call, Metadata headers) {
    call.sendHeaders(new Metadata());
    call.request(WINDOW);
    return new Stream(call, headers);
  }

  /** A stream of requests, whose state changes in its {@link SerialContext} only. */
  private final class Stream extends ServerCall.Listener<byte[]> {
    private final ServerCall<byte[], InputStream> call;
    private final Metadata headers;
    private final Context caller = Context.current();
    private final InFlightBytes.Hold memory = CallMemory.hold();
    private final Queue<PendingResponse> answers = new ArrayDeque<>(WINDOW);

    /** Bounded, because a request reads from its engine only as its parts are sent. */
    private final Queue<Part> parts = new ArrayDeque<>();

    private final SerialContext context = new SerialContext(this::onDefect);
    private boolean halfClosed;
    private boolean closed;

    Stream(ServerCall<byte[], InputStream> call, Metadata headers) {
      this.call = call;
      this.headers = headers;
    }

    @Override
    public void onMessage(byte[] message) {
      context.execute(() -> {
        // The search for the id must not read all of a message that is slow to parse.
        byte[] start =
            InferMessage.isLarge(message)
                ? Arrays.copyOf(message, ParserThreads.SMALL_BYTES)
                : message;
        PendingResponse answer = new PendingResponse(this, RequestHead.idIn(start));
        answers.add(answer);
        caller.run(() -> answer.running = body.serve(message, headers, this::addPart, answer));
      });
    }

    @Override
    public void onReady() {
      context.execute(this::send);
    }

    @Override
    public void onHalfClose() {
      context.execute(() -> {
        halfClosed = true;
        send();
      });
    }

    @Override
    public void onCancel() {
      context.execute(() -> {
        closed = true;
        answers.forEach(answer -> answer.running.cancel());
        answers.clear();
      });
    }

    private void addPart(ModelInferResponse response, Runnable onSent) {
      context.execute(() -> {
        parts.add(new Part(response, onSent));
        send();
      });
    }

    /** Sends completed responses in request order, subject to flow control. */
    private void send() {
      while (!closed && !answers.isEmpty() && call.isReady()) {
        Part part = parts.poll();
        if (part != null) {
          call.sendMessage(
              RawMessages.stream(
                  ModelStreamInferResponse.newBuilder()
                      .setInferResponse(part.response())
                      .build()
                      .toByteArray()));
          part.onSent().run();
          continue;
        }
        byte[] next = answers.element().message;
        if (next == null) {
          return;
        }
        answers.remove();
        call.sendMessage(RawMessages.stream(next));
        memory.shrink(next.length);
        call.request(1);
      }
      if (!closed && halfClosed && answers.isEmpty()) {
        close(Status.OK);
      }
    }

    private void close(Status status) {
      closed = true;
      call.close(status, new Metadata());
    }

    private void onDefect(Throwable error) {
      context.execute(() -> {
        if (!closed) {
          close(Status.INTERNAL.withDescription("internal error").withCause(error));
        }
      });
    }
  }

  /** The answer to one request of a stream. */
  private static final class PendingResponse implements ResponseListener.Unary {
    private final Stream stream;
    private final String id;
    private Cancellable running = () -> {};
    private byte @Nullable [] message;

    PendingResponse(Stream stream, String id) {
      this.id = id;
      this.stream = stream;
    }

    @Override
    public void onResponse(Response response) {
      try {
        byte[] encoded = RawMessages.streamInferResponse(response.bytes());
        if (stream.memory.grow(encoded.length)) {
          end(encoded);
        } else {
          onFailed(ServingError.memoryFull(stream.memory));
        }
      } catch (IOException e) {
        onFailed(Response.unreadable(e));
      }
    }

    @Override
    public void onFailed(ServingError error) {
      byte[] encoded =
          ModelStreamInferResponse.newBuilder()
              .setInferResponse(ModelInferResponse.newBuilder().setId(id))
              .setErrorMessage(error.code().grpc() + ": " + error.message())
              .build()
              .toByteArray();
      // Send the error even if the memory budget is exhausted.
      var _ = stream.memory.grow(encoded.length);
      end(encoded);
    }

    private void end(byte[] encoded) {
      stream.context.execute(() -> {
        message = encoded;
        stream.send();
      });
    }
  }
}
