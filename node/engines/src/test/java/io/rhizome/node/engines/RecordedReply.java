// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.Patience;
import io.rhizome.node.serving.engine.EngineFailure;
import io.rhizome.node.serving.engine.EngineListener;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Records what an engine answers, as one line for each call. */
public final class RecordedReply implements EngineListener {
  public final BlockingQueue<String> events = new LinkedBlockingQueue<>();

  /** The threads on which chunks arrived. */
  public final Set<Thread> chunkThreads = ConcurrentHashMap.newKeySet();

  public volatile Map<String, String> headers = Map.of();

  @Override
  public void onHead(int status, Map<String, String> headers) {
    this.headers = headers;
    events.add("head " + status + " " + headers.get("content-type"));
  }

  @Override
  public void onChunk(byte[] bytes) {
    chunkThreads.add(Thread.currentThread());
    events.add("chunk " + new String(bytes, StandardCharsets.UTF_8));
  }

  @Override
  public void onCompleted() {
    events.add("completed");
  }

  @Override
  public void onFailed(EngineFailure failure) {
    events.add(failure.kind() + " " + failure.message());
  }

  /** Waits for the next event. */
  public String next() throws InterruptedException {
    String event = events.poll(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    return event == null ? "nothing came" : event;
  }
}
