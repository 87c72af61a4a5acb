// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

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
