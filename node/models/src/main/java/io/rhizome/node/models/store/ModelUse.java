// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.store;

import io.rhizome.scheduler.storage.CacheEviction;

/**
 * Counts the active and recent requests of one model version on this node. Thread-safe.
 *
 * <pre>
 * IDLE    begin   IN USE
 * IN USE  end     IDLE, after the last request
 * IDLE    close   CLOSED: the model is about to be evicted
 * IN USE  drain   CLOSED: the running requests may end first
 * CLOSED  open    IDLE: it is loaded again
 * </pre>
 */
public final class ModelUse {
  private int active;
  private boolean closed;
  private double recent;
  private long lastNanos;

  /** Starts a request. Returns false if the model is being evicted and must be reloaded. */
  public synchronized boolean begin(long nowNanos) {
    if (closed) {
      return false;
    }
    recent = recent(nowNanos) + 1;
    lastNanos = nowNanos;
    active++;
    return true;
  }

  /** Ends a started request. */
  public synchronized void end() {
    active--;
  }

  /** Blocks new requests. Returns false, without effect, if a request is active. */
  public synchronized boolean close() {
    if (active > 0) {
      return false;
    }
    closed = true;
    return true;
  }

  /** Blocks new requests, even if some are active. */
  public synchronized void drain() {
    closed = true;
  }

  synchronized void open() {
    closed = false;
  }

  synchronized boolean isClosed() {
    return closed;
  }

  /** Returns whether no request is active. */
  public synchronized boolean isIdle() {
    return active == 0;
  }

  public synchronized boolean wasUsedWithin(long nanos, long nowNanos) {
    return recent > 0 && nowNanos - lastNanos < nanos;
  }

  public synchronized long lastNanos() {
    return lastNanos;
  }

  /** Returns the exponentially decayed request count. */
  public synchronized double recent(long nowNanos) {
    return CacheEviction.decayed(recent, nowNanos - lastNanos);
  }
}
