// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtSession;
import com.sun.jna.CallbackThreadInitializer;
import com.sun.jna.Native;
import io.rhizome.node.executor.cores.Workers;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the thread pool of one ONNX session help only while cores are free.
 *
 * <p>A session has a fixed number of threads. They make a lone call faster, but in a crowd they
 * compete with other calls, and each operator waits for the thread that lost its core. A second
 * session with one thread would hold a second copy of the weights.
 *
 * <p>However, a call computes by itself whatever the pool does not take. So this class parks the
 * pool's threads in a crowd: it starts empty asynchronous runs, whose callbacks wait. Each call
 * decides anew when it begins. Thread-safe.
 */
final class OnnxThreads {
  private static final Logger log = LoggerFactory.getLogger(OnnxThreads.class);

  /** The runtime gives a run to a random thread, which may be parked already. */
  private static final int MAX_RUNS_PER_THREAD = 8;

  private final OnnxNativeApi api;
  private final OrtSession session;
  private final int threads;
  private final AtomicInteger unclaimedCores;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  /** Native code may call this object only while it is referenced. */
  private final OnnxNativeApi.RunCallback callback;

  private boolean crowded;
  private int claimedCores;
  private int calls;
  private int emptyRuns;
  private int parked;

  /**
   * Takes control of a session's pool.
   *
   * @param threads the session's threads, including the caller's
   * @param unclaimedCores the cores on which no session's pool computes; shared by all sessions
   */
  OnnxThreads(OnnxNativeApi api, OrtSession session, int threads, AtomicInteger unclaimedCores) {
    this.api = api;
    this.session = session;
    this.threads = threads;
    this.unclaimedCores = unclaimedCores;
    this.callback = (userData, outputs, count, status) -> park(status);
    Native.setCallbackThreadInitializer(
        callback, new CallbackThreadInitializer(/* daemon= */ true, /* detach= */ true));
  }

  /** Begins a call that may use that many cores. {@link #endCall} must follow. */
  void beginCall(int cores) {
    lock.lock();
    try {
      calls++;
      crowded = cores == 1 || !claimCores();
      if (crowded) {
        releaseCores();
        parkAll();
      } else {
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  void endCall() {
    lock.lock();
    try {
      if (--calls == 0) {
        releaseCores();
      }
    } finally {
      lock.unlock();
    }
  }

  int parkedThreads() {
    lock.lock();
    try {
      return parked;
    } finally {
      lock.unlock();
    }
  }

  /** Waits for the empty runs, which use the session. Call it before the session is closed. */
  void close() {
    lock.lock();
    try {
      crowded = false;
      changed.signalAll();
      while (emptyRuns > 0) {
        changed.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
  }

  private boolean claimCores() {
    if (claimedCores == 0
        && unclaimedCores.getAndUpdate(free -> free >= threads ? free - threads : free)
            >= threads) {
      claimedCores = threads;
    }
    return claimedCores > 0;
  }

  private void releaseCores() {
    unclaimedCores.addAndGet(claimedCores);
    claimedCores = 0;
  }

  private void parkAll() {
    int pooled = threads - 1;
    for (int i = parked; i < pooled && emptyRuns < MAX_RUNS_PER_THREAD * pooled; i++) {
      try {
        api.runNothingAsync(session, callback);
        emptyRuns++;
      } catch (OrtException e) {
        log.debug("a thread of ONNX Runtime cannot be parked: {}", OnnxErrors.brief(e));
      }
    }
  }

  @SuppressWarnings("ThreadPriorityCheck") // Only latency depends on it.
  private void park(long status) {
    api.releaseStatus(status);
    boolean onPool = !lock.isHeldByCurrentThread();
    if (onPool) {
      // Java gives normal priority to a native thread that calls it.
      Thread.currentThread().setPriority(Workers.THREAD_PRIORITY);
    }
    lock.lock();
    try {
      parked++;
      while (crowded && onPool) {
        changed.awaitUninterruptibly();
      }
      parked--;
      emptyRuns--;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
