// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelRuntime;
import io.rhizome.node.executor.OnDemandPool;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.backend.NativeMemory;
import io.rhizome.node.executor.backend.SecondRuntime;
import io.rhizome.node.executor.cores.Workers;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.local.RuntimeVerdicts.Outcome;
import io.rhizome.node.executor.local.RuntimeVerdicts.Verdict;
import io.rhizome.store.Digest;
import io.rhizome.store.FileTrees;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives each loaded model a {@link RuntimeTrial}, one at a time and in the background, and switches
 * those that gain. Thread-safe.
 *
 * <p>A trial takes only memory that is free, and gives it up for a load. A crash in native code
 * ends the node, so a trial is marked on disk first, and the next start does not repeat it. After a
 * crash in a model that had switched, all such models stay with the reference for a week.
 */
final class RuntimeTrials implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RuntimeTrials.class);

  /** A smaller model would save less time than the second runtime's libraries are worth. */
  static final long MIN_MODEL_BYTES = 2 << 20;

  /** The copy of the weights must leave this much of the disk free. */
  private static final long DISK_RESERVE_BYTES = 512 << 20;

  /** Raise this if trials change, so that nodes repeat them. */
  private static final int METHOD = 1;

  private final RuntimeVerdicts verdicts;
  private final Path scratch;
  private final DeviceMemory memory;
  private final LongSupplier clock;
  private final ThreadPoolExecutor thread;

  /** The trials that gave way to a load, until that has ended. At most one for each model. */
  private final Queue<Attempt> waiting = new ConcurrentLinkedQueue<>();

  private volatile @Nullable Attempt running;
  private volatile boolean closed;
  private boolean loading;

  /**
   * Creates the queue without a thread, and deletes the copy of weights that a crash has left.
   *
   * @param starter see {@link OnDemandPool}
   */
  RuntimeTrials(
      RuntimeVerdicts verdicts, DeviceMemory memory, LongSupplier clock, Executor starter) {
    this.verdicts = verdicts;
    this.scratch = verdicts.directory().resolve("scratch");
    this.memory = memory;
    this.clock = clock;
    this.thread =
        new OnDemandPool(
            1,
            Workers.IDLE_SECONDS,
            new LinkedBlockingQueue<>(),
            RuntimeTrials::newThread,
            starter);
    thread.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    try {
      FileTrees.delete(scratch);
    } catch (IOException e) {
      log.debug("the files of an earlier trial are not deleted", e);
    }
  }

  /** The second runtime's own threads inherit this priority, and later compute requests. */
  @SuppressWarnings("ThreadPriorityCheck") // Only latency depends on it.
  private static Thread newThread(Runnable task) {
    Thread thread = new Thread(task, "rhizome-trials");
    thread.setDaemon(true);
    thread.setPriority(Workers.THREAD_PRIORITY);
    return thread;
  }

  /**
   * Queues the trial of a model whose self-tests have ended.
   *
   * @param files the directory of the model's files
   * @param unloaded true once the model is no longer wanted
   */
  void add(
      Digest id,
      ResidentModel resident,
      SwitchableModel model,
      SecondRuntime runtime,
      Path files,
      BooleanSupplier unloaded) {
    Optional<String> obstacle = RuntimeSamples.obstacle(resident);
    model.explain(obstacle.orElse(runtime.name() + " is being tried"));
    if (obstacle.isEmpty()) {
      thread.getQueue().removeIf(queued -> queued instanceof Attempt old && old.isUnloaded());
      thread.execute(new Attempt(id, resident, model, runtime, files, unloaded));
    }
  }

  /** Blames the trial that ran. Without one, any model that had switched may be the cause. */
  void onEarlierCrash(SecondRuntime runtime) {
    String reason = "%s may have crashed the node, and is tried again after a week";
    Verdict crashed = new Verdict(Outcome.CRASHED, reason.formatted(runtime.name()));
    try {
      if (!verdicts.replace(verdict -> verdict.outcome() == Outcome.BEGUN, crashed)) {
        var _ = verdicts.replace(Verdict::choosesSecond, crashed);
      }
    } catch (IOException e) {
      // On a full disk no model switches, because its mark cannot be written either.
      log.debug("the crash of a runtime is not stored", e);
    }
  }

  boolean isBusy() {
    return running != null || !waiting.isEmpty() || !thread.getQueue().isEmpty();
  }

  /** Returns the memory that the running trial has taken, and would give up for a load. */
  long heldBytes() {
    Attempt attempt = running;
    return attempt == null
        ? 0
        : Math.max(
            0,
            Math.min(attempt.neededBytes, memory.usedBytes(Device.CPU) - attempt.usedBefore.get()));
  }

  /**
   * Starts no trial until {@link #endLoad}. Ends the running one if the load does not fit beside
   * all that it will take, and returns when its memory is free. Only one load may run at a time.
   */
  void beginLoad(long bytes) {
    Attempt attempt;
    synchronized (this) {
      loading = true;
      attempt = running;
    }
    if (attempt == null) {
      return;
    }
    long untakenBytes = attempt.neededBytes - heldBytes();
    if (memory.free(Device.CPU) - untakenBytes < bytes) {
      attempt.displaced = true;
      attempt.ended.join();
    } else {
      attempt.usedBefore.addAndGet(bytes);
    }
  }

  /** Queues the trials again that gave way. */
  void endLoad() {
    List<Attempt> resumed;
    synchronized (this) {
      loading = false;
      resumed = List.copyOf(waiting);
    }
    // The trials are queued before they leave the list, so that isBusy stays true.
    resumed.forEach(thread::execute);
    resumed.forEach(waiting::remove);
  }

  /** Makes a trial the running one, or else lets it wait for the end of a load. */
  private synchronized boolean begin(Attempt attempt) {
    if (loading) {
      waiting.add(attempt);
    } else {
      running = attempt;
    }
    return !loading;
  }

  /** Does not wait for the running trial, whose compilation may take a minute. */
  @Override
  public void close() {
    closed = true;
    thread.getQueue().clear();
    thread.shutdown();
    Attempt attempt = running;
    if (attempt != null) {
      attempt.record(attempt.earlier);
    }
  }

  private final class Attempt implements Runnable {
    private final Digest id;
    private final ResidentModel resident;
    private final SwitchableModel model;
    private final SecondRuntime runtime;
    private final Path files;
    private final BooleanSupplier unloaded;
    private final Digest key;
    private final long neededBytes;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile Optional<Verdict> earlier = Optional.empty();

    /** The process's memory that is not the trial's, including that of loads beside it. */
    private final AtomicLong usedBefore = new AtomicLong();

    private volatile boolean displaced;
    private boolean marked;

    Attempt(
        Digest id,
        ResidentModel resident,
        SwitchableModel model,
        SecondRuntime runtime,
        Path files,
        BooleanSupplier unloaded) {
      this.id = id;
      this.resident = resident;
      this.model = model;
      this.runtime = runtime;
      this.files = files;
      this.unloaded = unloaded;
      Manifest manifest = resident.manifest();
      this.neededBytes = runtime.neededBytes(FreeMemory.fileBytes(manifest));
      String conditions =
          String.join(
              "\n",
              Integer.toString(METHOD),
              id.toString(),
              manifest.parameters().toString(),
              model.runtime().map(ModelRuntime::name).orElse(""),
              runtime.name(),
              runtime.machine());
      this.key = Digest.sha256(conditions.getBytes(StandardCharsets.UTF_8));
    }

    boolean isUnloaded() {
      return closed || unloaded.getAsBoolean();
    }

    @Override
    public void run() {
      earlier = verdicts.read(key);
      if (earlier.isPresent() && !earlier.get().choosesSecond()) {
        model.explain(earlier.get().reason());
        return;
      }
      usedBefore.set(memory.usedBytes(Device.CPU));
      if (!begin(this)) {
        return;
      }
      try {
        mark();
        decide();
      } catch (InferenceException | IOException | RuntimeException | OutOfMemoryError e) {
        if (!isUnloaded() && !displaced) {
          model.explain(
              "%s is not tried until the next load: %s".formatted(runtime.name(), e.getMessage()));
          report();
        }
      } finally {
        record(earlier);
        NativeMemory.trim();
        running = null;
        ended.complete(null);
      }
    }

    private synchronized void mark() throws InferenceException, IOException {
      new StopSignal(this::isUnloaded).check();
      if (memory.free(Device.CPU) < neededBytes) {
        throw new IOException("it needs %d MiB of free memory".formatted(neededBytes >> 20));
      }
      long diskBytes = FreeMemory.fileBytes(resident.manifest()) + DISK_RESERVE_BYTES;
      if (Files.createDirectories(verdicts.directory()).toFile().getUsableSpace() < diskBytes) {
        throw new IOException("it needs %d MiB of free disk".formatted(diskBytes >> 20));
      }
      marked = true;
      verdicts.write(
          key,
          new Verdict(
              Outcome.BEGUN,
              "the node ended while it tried %s, and waits a week to try again"
                  .formatted(runtime.name())));
    }

    private void decide() throws InferenceException, IOException {
      StopSignal stop = new StopSignal(() -> isUnloaded() || displaced);
      RuntimeTrial.Result result;
      try {
        result = new RuntimeTrial(resident, runtime, files, scratch, clock, stop).run(earlier);
      } catch (InferenceException e) {
        if (displaced && !isUnloaded()) {
          waiting.add(new Attempt(id, resident, model, runtime, files, unloaded));
        }
        throw e;
      }
      Verdict verdict = result.verdict();
      record(Optional.of(verdict));
      LoadedModel faster = result.model();
      if (faster == null) {
        model.explain(verdict.reason());
      } else {
        String precision =
            verdict.outcome() == Outcome.BF16
                ? ModelRuntime.BF16
                : model.runtime().map(ModelRuntime::precision).orElse(ModelRuntime.FP32);
        model.switchTo(
            faster, new ModelRuntime(runtime.name(), precision, verdict.reason()), this::onFault);
      }
      report();
    }

    private void onFault(String reason) {
      store(Optional.of(new Verdict(Outcome.WRONG, reason)));
      report();
    }

    /** Replaces the mark on disk, unless that has been done. */
    synchronized void record(Optional<Verdict> verdict) {
      if (marked) {
        marked = false;
        store(verdict);
      }
    }

    private void store(Optional<Verdict> verdict) {
      try {
        // Deleting works even on a full disk.
        verdicts.delete(key);
        if (verdict.isPresent()) {
          verdicts.write(key, verdict.get());
        }
      } catch (IOException e) {
        log.debug("the choice of a runtime is not stored", e);
      }
    }

    private void report() {
      model
          .runtime()
          .ifPresent(chosen ->
              log.info(
                  "model '{}' runs with {} in {}: {}",
                  resident.manifest().name(),
                  chosen.name(),
                  chosen.precision(),
                  chosen.reason()));
    }
  }
}
