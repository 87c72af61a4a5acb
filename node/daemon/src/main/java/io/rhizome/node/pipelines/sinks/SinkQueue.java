// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.queue.DiskQueue;
import io.rhizome.node.resources.PipelineSpec;
import io.rhizome.node.runtime.WorkerThread;
import io.rhizome.v1.PipelineSinkInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The results that this node owes a sink, and the thread that delivers them in order. A result
 * leaves the disk after its destination has confirmed it. Thread-safe.
 */
public final class SinkQueue implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SinkQueue.class);
  private static final long BATCH_BYTES = 256 << 10;
  private static final long FIRST_RETRY_MILLIS = 250;
  private static final long MAX_RETRY_MILLIS = 5_000;

  /** A connection is closed after this long without results. */
  private static final long IDLE_SECONDS = 30;

  private final String pipeline;
  private final PipelineSpec.Sink spec;
  private final DiskQueue queue;
  private final Outlet outlet;
  private final Semaphore appended = new Semaphore(0);
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong dropped = new AtomicLong();
  private final WorkerThread sender;
  private volatile String deliveryFault = "";
  private volatile String appendFault = "";

  SinkQueue(String pipeline, PipelineSpec.Sink spec, Path directory, Outlet outlet)
      throws IOException {
    this.pipeline = pipeline;
    this.spec = spec;
    this.outlet = outlet;
    queue = DiskQueue.open(directory, spec.queueBytes(), DiskQueue.WhenFull.REFUSE);
    sender = new WorkerThread("sink-" + pipeline, this::deliverAll);
    sender.start();
  }

  public PipelineSpec.Sink spec() {
    return spec;
  }

  /**
   * Forces a result to disk. Blocks.
   *
   * @param waits true to wait while the queue or the disk is full, false to drop the result
   * @return false if the result was dropped
   */
  public boolean append(byte[] result, boolean waits) throws InterruptedException {
    while (true) {
      try {
        queue.append(List.of(result));
        appendFault = "";
        appended.release();
        return true;
      } catch (IOException e) {
        appendFault = String.valueOf(e.getMessage());
        if (!waits || !canHold(result)) {
          dropped.incrementAndGet();
          return false;
        }
        Thread.sleep(FIRST_RETRY_MILLIS);
      }
    }
  }

  /** Tests whether a result fits into the queue when that is empty. */
  public boolean canHold(byte[] result) {
    return result.length + 2L * Long.BYTES <= spec.queueBytes();
  }

  private void deliverAll() throws InterruptedException {
    try (outlet) {
      long retryMillis = FIRST_RETRY_MILLIS;
      while (true) {
        try {
          deliverBatch();
          retryMillis = FIRST_RETRY_MILLIS;
        } catch (IOException | RuntimeException e) {
          outlet.close();
          Thread.sleep(retryMillis);
          setFault(Objects.requireNonNullElse(e.getMessage(), e.toString()));
          retryMillis = Math.min(MAX_RETRY_MILLIS, 2 * retryMillis);
        }
      }
    }
  }

  private void deliverBatch() throws IOException, InterruptedException {
    appended.drainPermits();
    List<DiskQueue.Entry> batch =
        queue.size() == 0 ? List.of() : queue.peek(outlet.batchSize(), BATCH_BYTES);
    if (batch.isEmpty()) {
      if (!appended.tryAcquire(IDLE_SECONDS, TimeUnit.SECONDS)) {
        outlet.close();
      }
      return;
    }
    Optional<String> refusal =
        outlet.deliver(batch.stream().map(DiskQueue.Entry::content).toList());
    (refusal.isPresent() ? dropped : sent).addAndGet(batch.size());
    setFault(refusal.orElse(""));
    queue.acknowledge(batch.get(batch.size() - 1).sequence());
  }

  private void setFault(String fault) {
    if (deliveryFault.isEmpty() != fault.isEmpty()) {
      log.info(
          "pipeline {}, sink {}: {}",
          pipeline,
          spec.name(),
          fault.isEmpty() ? "works again" : fault);
    }
    deliveryFault = fault;
  }

  /** Returns the state, without the node's name. Does not block. */
  public PipelineSinkInfo.Builder info() {
    return PipelineSinkInfo.newBuilder()
        .setName(spec.name())
        .setQueued(queue.size())
        .setSent(sent.get())
        .setDropped(dropped.get() + queue.dropped())
        .setFault(
            Stream.of(deliveryFault, appendFault)
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; ")));
  }

  /** Stops the delivery, and keeps the results on disk. Blocks. */
  @Override
  public void close() {
    sender.close();
  }
}
