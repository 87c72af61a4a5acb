// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import io.rhizome.gossip.Residency;
import io.rhizome.node.Patience;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Load;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** An engine with the model {@code llama3.2-3b}, whose answers the test gives. */
final class ScriptedEngines implements AttachedEngines {
  static final String MODEL = "llama3.2-3b";

  /** The model as engines' models are advertised. */
  static final List<Residency> RESIDENCIES =
      List.of(new Residency(MODEL, 1, "656e67696e650000" + "0".repeat(48), Residency.State.READY));

  /** The advertised models, to which a test may add. */
  final List<Residency> offered = new CopyOnWriteArrayList<>(RESIDENCIES);

  private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();

  /** A request at the engine. */
  static final class Call implements StreamHandle {
    final EngineRequest request;
    final ResponseListener reply;
    final Semaphore wanted = new Semaphore(0);
    final CountDownLatch cancelled = new CountDownLatch(1);

    Call(EngineRequest request, ResponseListener reply) {
      this.request = request;
      this.reply = reply;
    }

    String body() {
      return new String(request.body(), StandardCharsets.UTF_8);
    }

    void begin(int status, String type) {
      reply.onHead(status, Map.of("content-type", type, "content-length", "7", "server", "x"));
    }

    /** Sends a chunk as soon as the client wants one. */
    void send(String text) throws InterruptedException {
      if (!wanted.tryAcquire(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)) {
        throw new AssertionError("the client wants no more");
      }
      reply.onChunk(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void request(int chunks) {
      wanted.release(chunks);
    }

    @Override
    public void cancel() {
      cancelled.countDown();
    }
  }

  /** The next request that reaches the engine. */
  Call next() throws InterruptedException {
    return Objects.requireNonNull(
        calls.poll(Patience.LIMIT_SECONDS, TimeUnit.SECONDS), "a request at the engine");
  }

  @Override
  public List<Residency> models() {
    return List.copyOf(offered);
  }

  @Override
  public Load load(String model) {
    return Load.UNKNOWN;
  }

  @Override
  public StreamHandle call(
      String model, EngineRequest request, Requester requester, ResponseListener reply) {
    Call call = new Call(request, reply);
    calls.add(call);
    return call;
  }
}
