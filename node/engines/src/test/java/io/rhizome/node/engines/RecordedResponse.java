// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.Patience;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.response.ResponseListener;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Records what an engine answers, as one line for each call. */
public final class RecordedResponse implements ResponseListener {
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
  public void onFailed(ServingError failure) {
    events.add(failure.code() + " " + failure.message());
  }

  /** Waits for the next event. */
  public String next() throws InterruptedException {
    String event = events.poll(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    return event == null ? "nothing came" : event;
  }
}
