// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import io.rhizome.node.executor.Executor.Cancellable;

/** Keeps the demand and the cancellation of a request until its real call exists. Thread-safe. */
public final class DeferredCall implements StreamHandle {
  private StreamHandle call = StreamHandle.NONE;
  private int earlyChunks;
  private boolean cancelled;

  /** Sets the real call, once. */
  public void set(StreamHandle real) {
    boolean cancel;
    int chunks;
    synchronized (this) {
      call = real;
      cancel = cancelled;
      chunks = earlyChunks;
    }
    if (cancel) {
      real.cancel();
    } else if (chunks > 0) {
      real.request(chunks);
    }
  }

  /** Sets the real call of a request whose answer comes in one piece. */
  public void set(Cancellable real) {
    set(
        new StreamHandle() {
          @Override
          public void request(int chunks) {}

          @Override
          public void cancel() {
            real.cancel();
          }
        });
  }

  @Override
  public void request(int chunks) {
    StreamHandle current;
    synchronized (this) {
      earlyChunks = (int) Math.min(Integer.MAX_VALUE, (long) earlyChunks + chunks);
      current = call;
    }
    current.request(chunks);
  }

  @Override
  public void cancel() {
    StreamHandle current;
    synchronized (this) {
      cancelled = true;
      current = call;
    }
    current.cancel();
  }
}
