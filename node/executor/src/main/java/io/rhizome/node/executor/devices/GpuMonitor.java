// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import io.rhizome.node.executor.devices.Gpu.Access;
import io.rhizome.node.executor.devices.Gpu.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows the GPUs of this machine, from their drivers and from the runtimes that use them. Polls
 * memory and utilisation every few seconds, and keeps no thread on a machine without a GPU.
 * Thread-safe.
 */
public final class GpuMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GpuMonitor.class);
  private static final long PERIOD_SECONDS = 5;

  /** CUDA's GPUs keep their numbers. Other cards come next, so an integrated GPU displaces none. */
  private static final Comparator<Gpu> NUMBERING =
      Comparator.comparing(Gpu::isOfOpenVino)
          .thenComparingInt(gpu -> gpu.access().cuda() ? -1 : gpu.kind().compareTo(Kind.DISCRETE));

  /**
   * The sources of a machine.
   *
   * @param onlyListedNvidia true if {@code CUDA_VISIBLE_DEVICES} limits NVIDIA's cards
   * @param mainTotalBytes the size of main memory, which integrated GPUs share
   * @param mainFreeBytes its free part
   */
  public record Sources(
      List<GpuSource> drivers,
      List<GpuSource> runtimes,
      boolean onlyListedNvidia,
      LongSupplier mainTotalBytes,
      LongSupplier mainFreeBytes) {}

  private final Sources sources;
  private final ScheduledThreadPoolExecutor timer;
  private volatile List<Gpu> latest = List.of();
  private volatile String fault = "";
  private boolean polling;

  /** True if only a runtime knows the memory of some card. */
  private boolean runtimesMeasure;

  /** A monitor of a machine without GPUs. */
  public static GpuMonitor none() {
    return new GpuMonitor(new Sources(List.of(), List.of(), false, () -> 0, () -> 0));
  }

  /** Starts polling without waiting for the first result. */
  public static GpuMonitor start(Sources sources) {
    GpuMonitor monitor = new GpuMonitor(sources);
    monitor.timer.execute(monitor::poll);
    return monitor;
  }

  private GpuMonitor(Sources sources) {
    this.sources = sources;
    timer =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, "rhizome-gpus");
              thread.setDaemon(true);
              return thread;
            },
            new ThreadPoolExecutor.DiscardPolicy());
    timer.setKeepAliveTime(PERIOD_SECONDS + 1, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
  }

  /** Returns the last result without blocking. */
  public List<Gpu> latest() {
    return latest;
  }

  /** Returns the error of a driver that is installed and fails; empty if there is none. */
  public String fault() {
    return fault;
  }

  /** Measures now. Blocks. */
  public synchronized List<Gpu> read() {
    if (runtimesMeasure) {
      sources.runtimes().forEach(GpuSource::expire);
    }
    poll();
    return latest;
  }

  private synchronized void poll() {
    List<String> errors = new ArrayList<>();
    List<Gpu> ofDrivers;
    List<Gpu> ofRuntimes;
    try {
      ofDrivers = readAll(sources.drivers(), errors);
      // The backend of a runtime that fails gives the error as its obstacle.
      ofRuntimes = readAll(sources.runtimes(), new ArrayList<>());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    if (!errors.isEmpty() && fault.isEmpty()) {
      LOG.warn("GPUs are not used: {}", errors.get(0));
    }
    fault = String.join("; ", errors);
    List<Gpu> merged = GpuMerge.merge(ofDrivers, ofRuntimes, sources.onlyListedNvidia());
    runtimesMeasure = countMeasured(merged) > countMeasured(ofDrivers);
    // Most processors have a small GPU. It is listed once a runtime can use it.
    latest =
        merged.stream()
            .filter(gpu -> !gpu.sharesMemory() || !gpu.access().equals(Access.NONE))
            .sorted(NUMBERING)
            .map(this::withMainMemory)
            .toList();
    if (!polling && (!latest.isEmpty() || !fault.isEmpty())) {
      polling = true;
      var _ =
          timer.scheduleWithFixedDelay(
              this::poll, PERIOD_SECONDS, PERIOD_SECONDS, TimeUnit.SECONDS);
    }
  }

  private static List<Gpu> readAll(List<GpuSource> sources, List<String> errors)
      throws InterruptedException {
    List<Gpu> gpus = new ArrayList<>();
    for (GpuSource source : sources) {
      try {
        gpus.addAll(source.read());
      } catch (IOException e) {
        errors.add(String.valueOf(e.getMessage()));
      }
    }
    return gpus;
  }

  private static long countMeasured(List<Gpu> gpus) {
    return gpus.stream().filter(GpuMonitor::hasKnownMemory).count();
  }

  private static boolean hasKnownMemory(Gpu gpu) {
    return !gpu.sharesMemory() && gpu.totalBytes() > 0;
  }

  /** A card of unknown size counts against main memory too. */
  private Gpu withMainMemory(Gpu gpu) {
    if (hasKnownMemory(gpu)) {
      return gpu;
    }
    long total = sources.mainTotalBytes().getAsLong();
    return new Gpu(
        gpu.uuid(),
        gpu.name(),
        total,
        Math.max(0, total - sources.mainFreeBytes().getAsLong()),
        gpu.busyPercent(),
        gpu.kind() == Kind.SOFTWARE ? Kind.SOFTWARE : Kind.INTEGRATED,
        gpu.access());
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
