// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.LlamaFailure.Cause;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@code llama-server} of one model running. A thread starts the process, probes it, and
 * replaces it if it exits or hangs. A failure of the first start fails the load instead.
 */
public final class LlamaSupervisor implements LoadedModel, ModelServer {
  /** Each request holds one permit, so that a stop can wait for all. The caller bounds them. */
  private static final int PERMITS = Integer.MAX_VALUE;

  private static final Logger log = LoggerFactory.getLogger(LlamaSupervisor.class);

  private static final Duration START_PROBE_INTERVAL = Duration.ofMillis(50);
  private static final Duration START_TIMEOUT = Duration.ofMinutes(9);
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);
  private static final int MAX_FAILED_PROBES = 5;
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(60);

  /** The ports that a first start tries. Another program may take a port before the server. */
  private static final int MAX_PORTS = 3;

  private final String model;
  private final List<String> command;
  private final int contextTokens;
  private final int slots;
  private final Thread thread = new Thread(this::supervise, "rhizome-llama-supervisor");
  private final CompletableFuture<Boolean> firstStart = new CompletableFuture<>();
  private final Semaphore requests = new Semaphore(PERMITS);
  private volatile @Nullable Instance instance;
  private volatile LlamaFailure lastFailure =
      new LlamaFailure(Cause.MACHINE, "llama-server was stopped");

  private LlamaSupervisor(String model, List<String> command, int contextTokens, int slots) {
    this.model = model;
    this.command = List.copyOf(command);
    this.contextTokens = contextTokens;
    this.slots = slots;
  }

  /** Blocks until the server is ready. Fails with the server's own error. */
  static LlamaSupervisor start(String model, List<String> command, int contextTokens, int slots)
      throws InferenceException {
    LlamaSupervisor supervisor = new LlamaSupervisor(model, command, contextTokens, slots);
    supervisor.thread.setDaemon(true);
    supervisor.thread.start();
    if (!supervisor.firstStart.join()) {
      throw supervisor.lastFailure.toException();
    }
    return supervisor;
  }

  private void supervise() {
    RestartBackoff backoff = new RestartBackoff();
    try {
      long healthyNanos = runProcess();
      for (int i = 1;
          i < MAX_PORTS && !firstStart.isDone() && lastFailure.cause() == Cause.PORT;
          i++) {
        healthyNanos = runProcess();
      }
      while (firstStart.isDone()) {
        long delayMillis = backoff.nextDelayMillis(healthyNanos);
        log.warn("model '{}' restarts in {} ms: {}", model, delayMillis, lastFailure.message());
        Thread.sleep(delayMillis);
        healthyNanos = runProcess();
      }
    } catch (InterruptedException e) {
      log.info("stopped llama-server of model '{}'", model);
    } finally {
      firstStart.complete(false);
    }
  }

  /** Runs one process until it fails, and returns the time for which it was healthy. */
  private long runProcess() throws InterruptedException {
    try (LlamaProcess process = new LlamaProcess(command)) {
      LlamaFailure failure = awaitHealthy(process);
      if (failure != null) {
        lastFailure = failure;
        return 0;
      }
      long healthySinceNanos = System.nanoTime();
      log.info("llama-server runs model '{}' at {}", model, process.url);
      instance = new Instance(process.url, process.key, contextTokens, slots);
      firstStart.complete(true);
      lastFailure = awaitFailure(process);
      return System.nanoTime() - healthySinceNanos;
    } catch (IOException e) {
      lastFailure = new LlamaFailure(Cause.MACHINE, String.valueOf(e.getMessage()));
      return 0;
    } finally {
      instance = null;
    }
  }

  /** Returns null once the server is ready, or else why it did not start. */
  private static @Nullable LlamaFailure awaitHealthy(LlamaProcess process)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    do {
      if (process.awaitExit(START_PROBE_INTERVAL)) {
        return process.exitFailure();
      }
      if (System.nanoTime() - startNanos > START_TIMEOUT.toNanos()) {
        return new LlamaFailure(
            Cause.MACHINE,
            "llama-server was not ready after " + START_TIMEOUT.toMinutes() + " minutes");
      }
    } while (!process.isHealthy());
    return null;
  }

  private static LlamaFailure awaitFailure(LlamaProcess process) throws InterruptedException {
    int failedProbes = 0;
    while (failedProbes < MAX_FAILED_PROBES) {
      if (process.awaitExit(PROBE_INTERVAL)) {
        return process.exitFailure();
      }
      if (process.isHealthy()) {
        failedProbes = 0;
        process.discardOutput();
      } else {
        failedProbes++;
      }
    }
    return new LlamaFailure(
        Cause.MACHINE, "llama-server failed " + MAX_FAILED_PROBES + " health probes in a row");
  }

  @Override
  public Optional<Instance> instance() {
    return Optional.ofNullable(instance);
  }

  @Override
  public Instance acquire() throws InferenceException {
    Instance running = instance;
    if (running == null) {
      // The server's output may quote other clients' requests.

      throw new InferenceException(
          Code.NOT_LOADED, "model '" + model + "' is restarting; the node's log has the cause");
    }
    if (!requests.tryAcquire()) {
      throw new InferenceException(Code.NOT_LOADED, "model '" + model + "' was unloaded");
    }
    return running;
  }

  @Override
  public void release() {
    requests.release();
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs) throws InferenceException {
    throw rejectTensors(model);
  }

  public static InferenceException rejectTensors(String model) {
    return new InferenceException(
        Code.INVALID_ARGUMENT,
        "model '"
            + model
            + "' takes no tensors; call it at /v1/chat/completions or /v1/embeddings");
  }

  /** Waits a limited time for running requests, then stops the server. */
  @Override
  public void close() {
    try {
      if (!requests.tryAcquire(PERMITS, DRAIN_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
        log.warn("model '{}' is unloaded although requests still run", model);
      }
      thread.interrupt();
      thread.join();
    } catch (InterruptedException e) {
      thread.interrupt();
      Thread.currentThread().interrupt();
    }
  }
}
