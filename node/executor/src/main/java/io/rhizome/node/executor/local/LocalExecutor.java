// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.Headroom;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.ModelRuntime;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.executor.OnDemandPool;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.Backend.GpuUse;
import io.rhizome.node.executor.backend.LlamaSupervisor;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.backend.OnnxBackend;
import io.rhizome.node.executor.backend.SecondRuntime;
import io.rhizome.node.executor.backend.TorchBackend;
import io.rhizome.node.executor.cores.Workers;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.executor.devices.DeviceChoice.Candidate;
import io.rhizome.node.executor.devices.DeviceChoice.Placement;
import io.rhizome.node.executor.devices.DeviceChoice.Shortfall;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.GpuMonitor;
import io.rhizome.node.executor.devices.GpuRoom;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs models in this process, on {@link Workers} with a bounded queue. A separate thread loads and
 * unloads models. The backends are {@code pytorch}, {@code onnx}, {@code gguf} (in child
 * processes), {@code echo} and {@code timer}.
 *
 * <p>At most {@code workers + queueCapacity} requests are in flight; further ones fail immediately
 * with {@code OVERLOADED}. Deadlines are checked when a worker starts a request, between its parts
 * and when the model returns. A caller that must respond sooner cancels. {@code echo} runs on the
 * calling thread unless its manifest declares steps, because only workers decode images.
 *
 * <p>Queued requests still run if their model is unloaded. NaN values are not rejected.
 */
public final class LocalExecutor implements Executor {
  private static final Logger log = LoggerFactory.getLogger(LocalExecutor.class);

  /** Image decoding may use a quarter of the heap. */
  private static final int IMAGE_SHARE = 4;

  /** The limit on widened copies of tables. One request alone may exceed it. */
  private static final long MAX_COPIED_BYTES = Runtime.getRuntime().maxMemory() / 8;

  private static final Cancellable ENDED = () -> {};

  private final ExecutorConfig config;
  private final List<Backend> backends;
  private final Workers workers;
  private final ThreadPoolExecutor loader;
  private final Map<Digest, Slot> slots = new ConcurrentHashMap<>();
  private final TaskOwner taskOwner = new TaskOwner();
  private final ImageMemory imageMemory =
      new ImageMemory(Runtime.getRuntime().maxMemory() / IMAGE_SHARE);
  private final GpuMonitor gpus;
  private final ExecutorClocks clocks;
  private final DeviceMemory memory;
  private final WorkingMemory working;
  private final TrialResults trials = new TrialResults();
  private final @Nullable RuntimeTrials runtimeTrials;
  private final Set<Task> submitted = ConcurrentHashMap.newKeySet();
  private final AtomicLong copiedBytes = new AtomicLong();
  private final AtomicInteger inFlight = new AtomicInteger();
  private final CompletableFuture<String> gpuLoss = new CompletableFuture<>();
  private volatile boolean closed;

  /** A model that is being loaded or is loaded. */
  private static final class Slot {
    final CompletableFuture<Void> ready = new CompletableFuture<>();
    volatile @Nullable ResidentModel resident;
    volatile boolean unloaded;
  }

  /**
   * Creates the executor. Threads start with their first task. A backend starts with its first
   * model, and only then unpacks its native libraries, of which PyTorch has 432 MB.
   *
   * <p>The environment should set {@code OMP_WAIT_POLICY=PASSIVE}.
   *
   * @param starter starts threads for callers of low priority; see {@link OnDemandPool}
   */
  public static LocalExecutor start(ExecutorConfig config, java.util.concurrent.Executor starter) {
    Runtimes runtimes = Runtimes.start(config, System.getenv());
    return new LocalExecutor(
        config, runtimes.backends(), runtimes.gpus(), ExecutorClocks.SYSTEM, starter);
  }

  /**
   * Starts the backends and tokenizers, unpacking their libraries if necessary. Blocks.
   *
   * @throws InferenceException {@code LOCAL_FAULT} if a backend cannot run on this machine
   */
  public static void prepare() throws InferenceException {
    if (TorchBackend.isInstalled()) {
      new TorchBackend().start();
    }
    new OnnxBackend(null).start();
    TaskType.prepare();
  }

  /** An executor on a machine without GPUs. */
  LocalExecutor(ExecutorConfig config, List<Backend> backends) {
    this(config, backends, GpuMonitor.none(), ExecutorClocks.SYSTEM, Runnable::run);
  }

  LocalExecutor(
      ExecutorConfig config,
      List<Backend> backends,
      GpuMonitor gpus,
      ExecutorClocks clocks,
      java.util.concurrent.Executor starter) {
    this(config, backends, gpus, new FreeMemory(), clocks, starter);
  }

  LocalExecutor(
      ExecutorConfig config,
      List<Backend> backends,
      GpuMonitor gpus,
      FreeMemory machine,
      ExecutorClocks clocks,
      java.util.concurrent.Executor starter) {
    this.config = config;
    this.clocks = clocks;
    this.gpus = gpus;
    this.memory = new DeviceMemory(machine, gpus);
    this.workers = new Workers(config.workers(), clocks.elapsed(), starter);
    this.working = new WorkingMemory(workers::setBlocked);
    this.backends = List.copyOf(backends);
    this.runtimeTrials =
        config.runtimeTrials() == null
            ? null
            : new RuntimeTrials(
                new RuntimeVerdicts(config.runtimeTrials(), System::currentTimeMillis),
                memory,
                clocks.threadCpu(),
                starter);
    this.loader =
        new OnDemandPool(
            1,
            Workers.IDLE_SECONDS,
            new LinkedBlockingQueue<>(),
            LocalExecutor::loaderThread,
            starter);
    // After close: an unload frees on the calling thread, and a load finds the executor closed.
    this.loader.setRejectedExecutionHandler((task, pool) -> task.run());
  }

  /** Trials compute on this thread, and the runtimes' own threads inherit its priority. */
  @SuppressWarnings("ThreadPriorityCheck") // Only latency depends on it.
  private static Thread loaderThread(Runnable task) {
    Thread thread = new Thread(task, "rhizome-loader-1");
    thread.setDaemon(true);
    thread.setPriority(Workers.THREAD_PRIORITY);
    return thread;
  }

  /** The available backends by the names that manifests use. */
  public List<String> backends() {
    return backends.stream().filter(Backend::isAvailable).map(Backend::name).toList();
  }

  /** Completes with the cause if a GPU has become unusable until the process restarts. */
  public CompletionStage<String> gpuLoss() {
    return gpuLoss;
  }

  @Override
  public List<Gpu> gpus() {
    return gpus.latest();
  }

  /** Measures the GPUs now. Blocks. */
  public List<Gpu> readGpus() {
    return gpus.read();
  }

  /** Returns the free memory of the emptiest real GPU that some backend can use; 0 without one. */
  public long freeGpuBytes() {
    return gpus.latest().stream()
        .filter(Gpu::isAutomatic)
        .filter(gpu -> backends.stream().anyMatch(backend -> backend.gpuObstacle(gpu).isEmpty()))
        .mapToLong(Gpu::freeBytes)
        .max()
        .orElse(0);
  }

  @Override
  public CompletionStage<Void> load(Digest id, Manifest manifest, Path directory, Device device) {
    Slot fresh = new Slot();
    Slot known = slots.putIfAbsent(id, fresh);
    if (known == null) {
      loader.execute(() -> loadIntoSlot(fresh, id, manifest, directory, device));
    }
    // A caller may cancel its copy. An unload must still see the load end, to free the model.
    return (known == null ? fresh : known).ready.copy();
  }

  private void loadIntoSlot(
      Slot slot, Digest id, Manifest manifest, Path directory, Device device) {
    try {
      ResidentModel resident =
          loadAndWarmUp(id, manifest, directory, device, () -> closed || slot.unloaded);
      slot.resident = resident;
      slot.ready.complete(null);
    } catch (InferenceException e) {
      discard(id, slot, e);
    } catch (OutOfMemoryError e) {
      discard(id, slot, outOfMemory(manifest, e));
    } catch (RuntimeException | Error e) {
      log.error(
          "engine '{}' failed while loading model '{}'", manifest.engine(), manifest.name(), e);
      String message = "engine '" + manifest.engine() + "' failed while loading: " + e;
      discard(id, slot, new InferenceException(Code.UNLOADABLE, message, e));
    } finally {
      if (runtimeTrials != null) {
        runtimeTrials.endLoad();
      }
    }
  }

  private ResidentModel loadAndWarmUp(
      Digest id, Manifest manifest, Path directory, Device device, BooleanSupplier unwanted)
      throws InferenceException {
    if (closed) {
      throw closedFailure();
    }
    Backend backend = backend(manifest.engine());
    backend.start();
    if (runtimeTrials != null) {
      boolean competes = device.usesMainMemory(gpus.latest());
      runtimeTrials.beginLoad(competes ? trials.neededMemory(id, manifest, device) : 0);
    }
    memory.requireFor(manifest, device);
    long before = memory.usedBytes(device);
    DeclaredSteps steps = DeclaredSteps.of(manifest, directory, imageMemory);
    LoadedModel model = null;
    boolean good = false;
    try {
      model = loadAnnounced(backend, manifest, directory, device);
      if (device.isGpu() && !(model instanceof ModelServer)) {
        String place = "model '%s' on %s: ".formatted(manifest.name(), device);
        model = new WatchedGpuModel(model, error -> gpuLoss.complete(place + error));
      }
      Optional<SecondRuntime> second = secondRuntime(backend, manifest, device);
      if (second.isPresent()) {
        model = new SwitchableModel(model, () -> loadAgain(backend, manifest, directory));
      }
      boolean inline = backend.runsInline() && steps.isEmpty();
      ResidentModel resident = new ResidentModel(manifest, steps, model, inline, device, working);
      if (!(model instanceof ModelServer)) {
        WarmUp.run(resident, clocks);
        long taken = memory.usedBytes(device) - before;
        Optional<Batching> known = trials.batching(id, manifest, device);
        resident.setBatching(
            known.isPresent() ? known.get() : BatchTrial.decide(resident, clocks, unwanted));
        resident.setIgnoresPadding(PaddingTrial.passes(resident));
        // A trial that was cut short says nothing about the next load.
        if (!unwanted.getAsBoolean()) {
          trials.add(id, manifest, device, taken, resident.batching());
        }
      }
      if (runtimeTrials != null && model instanceof SwitchableModel switchable) {
        runtimeTrials.add(id, resident, switchable, second.orElseThrow(), directory, unwanted);
      }
      good = true;
      return resident;
    } finally {
      if (!good) {
        steps.close();
        if (model != null) {
          model.close();
        }
      }
    }
  }

  /** Returns the runtime that a model may move to. */
  private Optional<SecondRuntime> secondRuntime(Backend backend, Manifest manifest, Device device) {
    return runtimeTrials == null
            || device.isGpu()
            || FreeMemory.fileBytes(manifest) < RuntimeTrials.MIN_MODEL_BYTES
        ? Optional.empty()
        : backend.secondRuntime();
  }

  /** Loads the reference of a model that has moved to a second runtime. Runs on a worker. */
  private LoadedModel loadAgain(Backend backend, Manifest manifest, Path directory)
      throws InferenceException {
    memory.requireFor(manifest, Device.CPU);
    VerifiedFiles.require(manifest, directory);
    return loadAnnounced(backend, manifest, directory, Device.CPU);
  }

  /** Keeps requests from taking the memory that the load is about to take. */
  private LoadedModel loadAnnounced(
      Backend backend, Manifest manifest, Path directory, Device device) throws InferenceException {
    // A server maps its weights, which therefore never show as used memory.
    if (!device.isGpu() && !GgufOptions.isGguf(manifest)) {
      Headroom.current().announce(FreeMemory.estimate(manifest) + FreeMemory.fileBytes(manifest));
    }
    try {
      return backend.load(manifest, directory, device);
    } finally {
      Headroom.current().release();
    }
  }

  @Override
  public void requireEngine(String name) throws InferenceException {
    backend(name).requireAvailable();
  }

  private Backend backend(String name) throws InferenceException {
    for (Backend backend : backends) {
      if (backend.name().equals(name)) {
        return backend;
      }
    }
    throw new InferenceException(
        Code.LOCAL_FAULT, "unknown engine '" + name + "'; this node has " + backends());
  }

  private @Nullable ResidentModel resident(Digest id) {
    Slot slot = slots.get(id);
    return slot == null ? null : slot.resident;
  }

  private void discard(Digest id, Slot slot, InferenceException failure) {
    slots.remove(id, slot);
    slot.ready.completeExceptionally(failure);
  }

  @Override
  public Placement place(Digest id, Manifest manifest, DeviceChoice choice, GpuRoom room)
      throws InferenceException {
    Backend backend = backend(manifest.engine());
    if (backend.gpuUse() == GpuUse.NONE && choice.equals(DeviceChoice.AUTO)) {
      return Placement.on(Device.CPU);
    }
    List<Candidate> candidates = new ArrayList<>();
    for (Gpu gpu : gpus.read()) {
      int number = candidates.size();
      String obstacle = room.failed().contains(number) ? "it failed" : backend.gpuObstacle(gpu);
      long evictableBytes = room.evictableBytes().getOrDefault(number, 0L);
      candidates.add(new Candidate(number, gpu, obstacle, evictableBytes));
    }
    long needed = trials.neededMemory(id, manifest, new Device(0));
    try {
      Placement placement = choice.place(candidates, needed, backend.gpuUse() == GpuUse.SPREAD);
      return placement.device().isGpu()
              || gpus.fault().isEmpty()
              || !choice.equals(DeviceChoice.AUTO)
          ? placement
          : new Placement(Device.CPU, Shortfall.FAILED, gpus.fault());
    } catch (IllegalArgumentException e) {
      throw new InferenceException(
          Code.LOCAL_FAULT,
          "model '%s' cannot run on %s: %s"
              .formatted(
                  manifest.name(), choice, gpus.fault().isEmpty() ? e.getMessage() : gpus.fault()),
          e);
    }
  }

  @Override
  public Device device(Digest id) {
    ResidentModel resident = resident(id);
    return resident == null ? Device.CPU : resident.device();
  }

  @Override
  public ModelServer server(Digest id) throws InferenceException {
    ResidentModel resident = resident(id);
    return resident != null && resident.model() instanceof ModelServer server
        ? server
        : Executor.super.server(id);
  }

  @Override
  public long neededMemory(Digest id, Manifest manifest, Device device) {
    return trials.neededMemory(id, manifest, device);
  }

  @Override
  public long freeMemory(Device device) {
    long free = memory.free(device);
    return free > Long.MAX_VALUE / 2 ? free : free + heldByTrial(device);
  }

  @Override
  public long lackingMemory(Manifest manifest, Device device) {
    long lacking = memory.lacking(manifest, device);
    return lacking > 0 ? lacking - heldByTrial(device) : lacking;
  }

  /** A trial gives way to a load, so that no model is evicted for it. */
  private long heldByTrial(Device device) {
    return runtimeTrials != null && device.usesMainMemory(gpus.latest())
        ? runtimeTrials.heldBytes()
        : 0;
  }

  @Override
  public CompletionStage<Void> unload(Digest id) {
    Slot slot = slots.remove(id);
    if (slot == null) {
      return CompletableFuture.completedStage(null);
    }
    slot.unloaded = true;
    return slot.ready.handle((none, failure) -> slot.resident).thenCompose(this::free);
  }

  private CompletionStage<Void> free(@Nullable ResidentModel resident) {
    return resident == null
        ? CompletableFuture.completedStage(null)
        : resident.retire().thenRunAsync(resident::close, loader);
  }

  @Override
  public Cancellable infer(Inference request, Responses responses) {
    Task task;
    try {
      task = admit(request, responses);
    } catch (InferenceException refusal) {
      Task.fail(responses, refusal);
      return ENDED;
    }
    if (task.resident().inline()) {
      task.run();
      return ENDED;
    }
    task.setDequeue(submit(task, List.of(task)));
    return task;
  }

  @Override
  public Optional<Batching> batching(Digest id) {
    return Optional.ofNullable(slots.get(id))
        .map(slot -> slot.resident)
        .map(ResidentModel::batching);
  }

  /**
   * Avoids the second runtime if the process before this one crashed in its code. Blocks on disk.
   * Call it before the first load.
   *
   * @param cause the lines of the JVM's crash file that name the signal and the frame
   */
  public void onEarlierCrash(List<String> cause) {
    if (runtimeTrials != null) {
      backends.stream()
          .flatMap(backend -> backend.secondRuntime().stream())
          .filter(runtime -> cause.stream().anyMatch(runtime::ownsFrame))
          .forEach(runtimeTrials::onEarlierCrash);
    }
  }

  /** Returns whether a trial of a second runtime runs or waits, so that other work can yield. */
  public boolean hasRuntimeTrial() {
    return runtimeTrials != null && runtimeTrials.isBusy();
  }

  @Override
  public Optional<ModelRuntime> runtime(Digest id) {
    return Optional.ofNullable(resident(id)).flatMap(resident -> resident.model().runtime());
  }

  @Override
  public Optional<Batch> batch(Inference request) {
    ResidentModel resident = resident(request.model());
    if (resident == null || resident.batching().mostRows() == 1 || request.inputs().isEmpty()) {
      return Optional.empty();
    }
    OptionalLong costClass = resident.steps().costClass(request.inputs());
    if (costClass.isEmpty()) {
      return Optional.empty();
    }
    List<Object> kind = new ArrayList<>();
    kind.add(request.model());
    kind.add(costClass.getAsLong());
    kind.add(request.outputs());
    kind.add(request.prompt());
    List<Long> first = request.inputs().get(0).shape();
    for (Tensor input : request.inputs()) {
      if (input.shape().isEmpty() || !input.shape().get(0).equals(first.get(0))) {
        return Optional.empty();
      }
      kind.add(input.name());
      kind.add(input.datatype());
      kind.add(input.shape().subList(1, input.shape().size()));
    }
    long rows = first.get(0);
    return rows < 1 || rows >= resident.batching().mostRows()
        ? Optional.empty()
        : Optional.of(new Batch(kind, (int) rows, resident.batching().mostRows()));
  }

  @Override
  public long parts(Inference request) {
    ResidentModel resident = resident(request.model());
    return resident == null ? 1 : resident.steps().estimateParts(request.inputs());
  }

  @Override
  public boolean hasIndependentRows(Digest model) {
    ResidentModel resident = resident(model);
    return resident != null && resident.batching().independentRows();
  }

  @Override
  public List<Cancellable> inferTogether(List<Call> calls) {
    List<Cancellable> handles = new ArrayList<>();
    List<Task> tasks = new ArrayList<>();
    for (Call call : calls) {
      try {
        Task task = admit(call.request(), call.responses());
        tasks.add(task);
        handles.add(task);
      } catch (InferenceException refusal) {
        Task.fail(call.responses(), refusal);
        handles.add(ENDED);
      }
    }
    if (!tasks.isEmpty()) {
      var _ = submit(new TaskGroup(tasks), tasks);
    }
    return handles;
  }

  /** Returns an action that removes the work from the queue. */
  private Runnable submit(Runnable work, List<Task> tasks) {
    submitted.addAll(tasks);
    if (closed) {
      tasks.forEach(task -> task.drop(Code.CLOSED, "the executor is closed"));
      return () -> {};
    }
    return workers.submit(tasks.get(0).requester(), work);
  }

  private Task admit(Inference request, Responses responses) throws InferenceException {
    if (closed) {
      throw closedFailure();
    }
    ResidentModel resident = resident(request.model());
    if (resident == null || !resident.acquire()) {
      throw new InferenceException(
          Code.NOT_LOADED, "model " + request.model().shortName() + " is not loaded here");
    }
    boolean admitted = false;
    long copied = resident.steps().copiedBytes(request.inputs());
    long allCopied = copiedBytes.addAndGet(copied);
    int now = inFlight.incrementAndGet();
    try {
      if (copied > 0 && allCopied > Math.max(copied, MAX_COPIED_BYTES)) {
        throw new InferenceException(
            Code.OVERLOADED, "other requests hold the memory for tables; try again later");
      }
      if (now > config.limit()) {
        throw new InferenceException(
            Code.OVERLOADED, "the queue is full: " + config.limit() + " requests are in flight");
      }
      if (resident.model() instanceof ModelServer) {
        throw LlamaSupervisor.rejectTensors(resident.manifest().name());
      }
      DeclaredSteps steps = resident.steps();
      List<Tensor> inputs = steps.checkInputs(request.inputs());
      steps.requireExactRows(inputs);
      Tensors.requireOutputs(steps.outputs(request.inputs()), request.outputs());
      admitted = true;
      return new Task(taskOwner, resident, request, inputs, copied, responses);
    } finally {
      if (!admitted) {
        copiedBytes.addAndGet(-copied);
        inFlight.decrementAndGet();
        resident.release();
      }
    }
  }

  /** Requests running and queued. */
  int inFlight() {
    return inFlight.get();
  }

  /**
   * {@inheritDoc}
   *
   * <p>Must not be called from a callback. If interrupted, restores the interrupt flag and returns;
   * running models then keep their memory until the process exits.
   */
  @Override
  public void close() {
    closed = true;
    gpus.close();
    if (runtimeTrials != null) {
      runtimeTrials.close();
    }
    submitted.forEach(task -> task.drop(Code.CLOSED, "the executor closed before the request ran"));
    try {
      workers.awaitIdle();
      for (Digest id : List.copyOf(slots.keySet())) {
        unload(id).toCompletableFuture().get();
      }
      loader.shutdown();
      loader.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
      backends.forEach(Backend::close);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      throw new IllegalStateException("a model could not be freed", e.getCause());
    }
  }

  /** Releases the queue slots and model references of tasks. */
  private final class TaskOwner implements Task.Owner {
    @Override
    public void ended(Task task) {
      submitted.remove(task);
      copiedBytes.addAndGet(-task.copiedBytes);
      inFlight.decrementAndGet();
      task.resident().release();
    }

    @Override
    public long nowNanos() {
      return clocks.elapsed().getAsLong();
    }
  }

  private static InferenceException closedFailure() {
    return new InferenceException(Code.CLOSED, "the executor is closed");
  }

  private static InferenceException outOfMemory(Manifest manifest, OutOfMemoryError cause) {
    return new InferenceException(
        Code.OUT_OF_MEMORY, "not enough memory to load model '" + manifest.name() + "'", cause);
  }
}
