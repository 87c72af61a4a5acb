// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.engine.RequestBody;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.Request;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Copies the answers that a {@link TrafficSampler} wants, on their way to clients. Thread-safe. */
final class SampledResponses {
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
  ResponseListener aroundTensors(ResponseListener client, InboundRequest inbound) {
    AttachedFrame frame = inbound.forModel().frame();
    if (frame == null) {
      return aroundTensors(client, inbound.request(), inbound.forModel().message());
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
  ResponseListener aroundTensors(ResponseListener client, Request request, TensorMessage message) {
    TrafficSampler wanting = sampler;
    if (wanting == null || !wanting.wants(request.model(), message.size())) {
      return client;
    }
    return new ForwardingListener(client) {
      @Override
      public void onResponse(Response response) {
        boolean copies = response.size() <= MAX_ANSWER_BYTES;
        byte[] copy;
        try {
          copy = copies ? response.bytes() : new byte[0];
        } catch (IOException e) {
          onFailed(Response.unreadable(e));
          return;
        }
        client.onResponse(copies ? Response.of(copy, response.timing()) : response);
        wanting.onTensors(request, message.bytes(), copy);
      }
    };
  }

  /** Returns {@code client} itself unless the request is sampled. */
  ResponseListener aroundStream(ResponseListener client, InboundRequest inbound) {
    TrafficSampler wanting = sampler;
    byte[] body = inbound.forEngine().message().body();
    return wanting != null
            && body.length > 0
            && !RequestBody.isForm(inbound.forEngine().message().headers())
            && wanting.wants(inbound.request().model(), body.length)
            && streams.tryAcquire()
        ? new SampledStream(
            client, answer -> wanting.onEngineAnswer(inbound.request(), body, answer))
        : client;
  }

  private final class SampledStream implements ResponseListener {
    private final ResponseListener client;
    private final Consumer<byte[]> onAnswered;
    private final ByteArrayOutputStream copy = new ByteArrayOutputStream();
    private long bytes;
    private boolean refused;

    SampledStream(ResponseListener client, Consumer<byte[]> onAnswered) {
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
    public void onFailed(ServingError error) {
      streams.release();
      client.onFailed(error);
    }
  }
}
