// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.cores.OtherPrograms;
import io.rhizome.node.executor.cores.Workers;
import io.rhizome.store.Manifest;

/** Limits the threads on which a runtime computes one call. */
public final class CallThreads {

  /** All threads meet after each operator, so more of them mostly wait for each other. */
  private static final int MAX_THREADS = 16;

  /** The operators of a smaller model end sooner than another thread wakes. */
  private static final long MIN_MODEL_BYTES = 256 << 10;

  private static final int CORES = Runtime.getRuntime().availableProcessors();
  private static final OtherPrograms OTHERS = OtherPrograms.onThisMachine();

  private CallThreads() {}

  /** Returns the threads for a call that the calling thread begins now. */
  public static int forCaller() {
    int threads = forWorkers(Workers.coresOfCaller());
    return threads > 1 && OTHERS.leaveRoomFor(System.nanoTime(), threads) ? threads : 1;
  }

  /** Returns the threads for a call that has that many workers. Respects a container's quota. */
  public static int forWorkers(int workers) {
    return Math.min(MAX_THREADS, Math.min(workers, CORES));
  }

  /** Returns whether a model is large enough to gain from several threads. */
  static boolean benefit(Manifest model) {
    return model.files().stream().mapToLong(Manifest.File::bytes).sum() >= MIN_MODEL_BYTES;
  }
}
