// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.InboundStream;
import io.rhizome.node.serving.dispatch.reply.Reply;
import io.rhizome.node.serving.dispatch.reply.StreamReply;
import io.rhizome.node.serving.engine.RequestBody;
import io.rhizome.scheduler.Request;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Copies the answers that a {@link TrafficSampler} wants, on their way to clients. Thread-safe. */
final class SampledReplies {
  /** The client waits for the copy, which takes a fraction of a millisecond at this size. */
  private static final int MAX_ANSWER_BYTES = 1 << 20;

  /** Streams last long, so only this many are copied at once. */
  private static final int MAX_STREAMS = 8;

  private static final int FIRST_ERROR_STATUS = 400;

  private final Semaphore streams = new Semaphore(MAX_STREAMS);
  private volatile @Nullable TrafficSampler sampler;

  void setSampler(TrafficSampler sampler) {
    this.sampler = sampler;
  }

  /**
   * Returns {@code client} itself unless the request's answer is sampled. That of a frame never is.
   */
  Reply around(Reply client, InboundRequest inbound) {
    AttachedFrame frame = inbound.frame();
    if (frame == null) {
      return around(client, inbound.request(), inbound.message());
    }
    TrafficSampler wanting = sampler;
    if (wanting != null
        && !frame.camera().isEmpty()
        && wanting.wants(inbound.request().model(), 0)) {
      wanting.onFrame(inbound.request(), frame);
    }
    return client;
  }

  /** Returns {@code client} itself unless the request is sampled. */
  Reply around(Reply client, Request request, byte[] message) {
    TrafficSampler wanting = sampler;
    if (wanting == null || !wanting.wants(request.model(), message.length)) {
      return client;
    }
    return new Reply() {
      @Override
      public void answer(InputStream response, RequestTiming timing) {
        byte[] copy = {};
        try {
          if (response.available() <= MAX_ANSWER_BYTES) {
            try (response) {
              copy = RawMessages.bytes(response);
            }
            client.answer(RawMessages.stream(copy), timing);
          } else {
            client.answer(response, timing);
          }
        } catch (IOException e) {
          fail(new ServingError(ErrorCode.MODEL_FAILED, "the model's answer: " + e.getMessage()));
          return;
        }
        wanting.onTensors(request, message, copy);
      }

      @Override
      public void fail(ServingError error) {
        client.fail(error);
      }
    };
  }

  /** Returns {@code client} itself unless the request is sampled. */
  StreamReply around(StreamReply client, InboundStream inbound) {
    TrafficSampler wanting = sampler;
    byte[] body = inbound.message().body();
    return wanting != null
            && body.length > 0
            && !RequestBody.isForm(inbound.message().headers())
            && wanting.wants(inbound.request().model(), body.length)
            && streams.tryAcquire()
        ? new SampledStream(
            client, answer -> wanting.onEngineAnswer(inbound.request(), body, answer))
        : client;
  }

  private final class SampledStream implements StreamReply {
    private final StreamReply client;
    private final Consumer<byte[]> onAnswered;
    private final ByteArrayOutputStream copy = new ByteArrayOutputStream();
    private long bytes;
    private boolean refused;

    SampledStream(StreamReply client, Consumer<byte[]> onAnswered) {
      this.client = client;
      this.onAnswered = onAnswered;
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      refused = status >= FIRST_ERROR_STATUS;
      client.onHead(status, headers);
    }

    @Override
    public void onChunk(byte[] chunk) {
      bytes += chunk.length;
      if (bytes <= MAX_ANSWER_BYTES) {
        copy.writeBytes(chunk);
      }
      client.onChunk(chunk);
    }

    @Override
    public void onCompleted() {
      streams.release();
      client.onCompleted();
      if (!refused) {
        onAnswered.accept(bytes <= MAX_ANSWER_BYTES ? copy.toByteArray() : new byte[0]);
      }
    }

    @Override
    public void fail(ServingError error) {
      streams.release();
      client.fail(error);
    }
  }
}
