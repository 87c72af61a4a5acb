// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.ModelFixtures;
import io.rhizome.node.executor.Patience;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.store.Manifest;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** An engine whose calls block until the test releases them. The warm-up call does not block. */
final class GateBackend implements Backend {
  static final Manifest MANIFEST = ModelFixtures.manifest("gate", "", "x:FP32[1]", "y:FP32[1]");

  private final Semaphore entered = new Semaphore(0);
  private final Semaphore permits = new Semaphore(0);
  private final AtomicInteger runs = new AtomicInteger();
  private final AtomicBoolean freed = new AtomicBoolean();

  @Override
  public String name() {
    return "gate";
  }

  @Override
  public LoadedModel load(Manifest manifest, Path directory, Device device) {
    return new LoadedModel() {
      private final AtomicBoolean tried = new AtomicBoolean();

      @Override
      public List<Tensor> run(List<Tensor> inputs) throws InferenceException {
        if (tried.getAndSet(true)) {
          runs.incrementAndGet();
          pass();
        }
        if (ModelFixtures.floats(inputs.get(0))[0] == 13) {
          throw new IllegalStateException("unlucky");
        }
        return List.of(
            ModelFixtures.floats("y", List.of(1L), ModelFixtures.floats(inputs.get(0))[0] + 1));
      }

      @Override
      public void close() {
        freed.set(true);
      }
    };
  }

  private void pass() throws InferenceException {
    entered.release();
    try {
      if (!permits.tryAcquire(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)) {
        throw new AssertionError("the test did not open the gate");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InferenceException(Code.MODEL_FAILED, "interrupted", e);
    }
  }

  /** Waits until {@code count} more requests are running. */
  void awaitRunning(int count) throws InterruptedException {
    if (!entered.tryAcquire(count, Patience.LIMIT_SECONDS, TimeUnit.SECONDS)) {
      throw new AssertionError("no worker took the request");
    }
  }

  /** Lets {@code count} requests return. */
  void open(int count) {
    permits.release(count);
  }

  int runs() {
    return runs.get();
  }

  boolean freed() {
    return freed.get();
  }
}
