// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls GPU memory and utilisation every few seconds on its own thread. Without an NVIDIA driver,
 * starts no thread and reports no GPUs. Thread-safe.
 */
public final class GpuMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GpuMonitor.class);
  private static final long PERIOD_SECONDS = 5;

  private final @Nullable NvidiaSmi source;
  private final @Nullable ScheduledExecutorService timer;
  private volatile List<Gpu> latest = List.of();
  private boolean failed;

  /** Starts polling without waiting for the first result. */
  public static GpuMonitor start(Map<String, String> environment) {
    return new GpuMonitor(NvidiaSmi.find(environment).orElse(null));
  }

  private GpuMonitor(@Nullable NvidiaSmi source) {
    this.source = source;
    if (source == null) {
      timer = null;
      return;
    }
    timer =
        Executors.newSingleThreadScheduledExecutor(
            task -> {
              Thread thread = new Thread(task, "rhizome-gpus");
              thread.setDaemon(true);
              return thread;
            });
    var unused = timer.scheduleWithFixedDelay(this::read, 0, PERIOD_SECONDS, TimeUnit.SECONDS);
  }

  /** Returns the last result without blocking. */
  public List<Gpu> latest() {
    return latest;
  }

  /** Queries the driver. Blocks. */
  public synchronized List<Gpu> read() {
    if (source != null) {
      try {
        latest = source.read();
        failed = false;
      } catch (IOException e) {
        latest = List.of();
        if (!failed) {
          LOG.warn("GPUs are not used: {}", e.getMessage());
        }
        failed = true;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    return latest;
  }

  @Override
  public void close() {
    if (timer != null) {
      timer.shutdownNow();
    }
  }
}
