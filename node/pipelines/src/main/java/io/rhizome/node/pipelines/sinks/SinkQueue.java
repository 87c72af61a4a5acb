// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.queue.QueueLosses;
import io.rhizome.node.base.queue.QueueSender;
import io.rhizome.node.base.queue.SenderThread;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.v1.PipelineSinkInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The results that this node owes a sink, and the thread that delivers them in order. A result
 * leaves the disk after its destination has confirmed it. A result that the destination refuses,
 * while it accepts others, is set aside in a second queue and offered again. Thread-safe.
 */
public final class SinkQueue implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SinkQueue.class);

  /** The directory of the results that are set aside, within that of the others. */
  private static final String REFUSED = "refused";

  private static final Duration SHORT_PAUSE = Duration.ofMillis(250);
  private static final QueueSender.Retries RETRIES =
      new QueueSender.Retries(SHORT_PAUSE, Duration.ofSeconds(5));
  private static final QueueSender.Retries RETRIES_OF_REFUSED =
      new QueueSender.Retries(Duration.ofSeconds(10), Duration.ofMinutes(1));

  /** Results that {@link #read} returned, and their place for {@link #remove}. */
  public record Batch(boolean refused, long lastSequence, List<byte[]> results) {}

  private final String pipeline;
  private final PipelineSpec.Sink spec;
  private final Path directory;
  private final LongSupplier nanos;
  private final DiskQueue queue;
  private final DiskQueue refused;
  private final QueueLosses losses;
  private final SizeLimit sizeLimit;
  private final QueueSender sender;
  private final QueueSender senderOfRefused;
  private final SenderThread thread;

  /** Opens a queue, which delivers nothing before {@link #start}. */
  SinkQueue(
      String pipeline, PipelineSpec.Sink spec, Path directory, Outlet receiver, NodeRuntime runtime)
      throws IOException {
    this.pipeline = pipeline;
    this.spec = spec;
    this.directory = directory;
    this.nanos = runtime::nanos;
    queue = DiskQueue.open(directory, spec.queueBytes(), DiskQueue.WhenFull.REFUSE);
    // The second half of the bound lets a result move to the end of a full queue.
    refused =
        DiskQueue.open(
            directory.resolve(REFUSED), 2 * spec.queueBytes(), DiskQueue.WhenFull.REFUSE);
    losses = new QueueLosses("results", queue, refused);
    sizeLimit = new SizeLimit(Snapshots::smallerResults, nanos);
    Outlet outlet = new FittingOutlet(receiver, sizeLimit);
    sender = new QueueSender(title(), queue, outlet, this::setAside, RETRIES, nanos);
    senderOfRefused =
        new QueueSender(
            title(),
            refused,
            outlet,
            (result, reason) -> refused.append(List.of(result)),
            RETRIES_OF_REFUSED,
            nanos);
    thread = new SenderThread("sink-" + pipeline, this::sendNext, outlet, runtime);
  }

  /** Starts the thread that delivers the results. */
  void start() {
    thread.start();
  }

  /** Counts the results in the directory of a queue that is not open. Blocks. */
  public static long countStored(Path directory) throws IOException {
    return DiskQueue.open(directory, Long.MAX_VALUE, DiskQueue.WhenFull.REFUSE).size()
        + DiskQueue.open(directory.resolve(REFUSED), Long.MAX_VALUE, DiskQueue.WhenFull.REFUSE)
            .size();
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
        appendAll(List.of(result));
        return true;
      } catch (IOException e) {
        if (!waits || !canHold(result)) {
          losses.onNotQueued(1);
          return false;
        }
        Thread.sleep(SHORT_PAUSE.toMillis());
      }
    }
  }

  /** Forces all results to disk, or throws and keeps none. Blocks. */
  public void appendAll(List<byte[]> results) throws IOException {
    queue.append(results);
    thread.wake();
  }

  /** Tests whether a result fits into the queue when that is empty. */
  public boolean canHold(byte[] result) {
    return result.length + 2L * Long.BYTES <= spec.queueBytes();
  }

  /** The results that wait or are set aside. Does not block. */
  public long size() {
    return queue.size() + refused.size();
  }

  /** Returns the oldest results, first those that are set aside. Their delivery goes on. Blocks. */
  public Batch read(int maxResults, long enoughBytes) throws IOException {
    List<DiskQueue.Entry> aside = refused.peek(maxResults, enoughBytes);
    List<DiskQueue.Entry> entries = aside.isEmpty() ? queue.peek(maxResults, enoughBytes) : aside;
    return new Batch(
        !aside.isEmpty(),
        entries.isEmpty() ? -1 : entries.get(entries.size() - 1).sequence(),
        entries.stream().map(DiskQueue.Entry::content).toList());
  }

  /** Removes results that are safe elsewhere. Blocks. */
  public void remove(Batch batch) throws IOException {
    (batch.refused() ? refused : queue).acknowledge(batch.lastSequence());
  }

  /** Sends one message. The results that are set aside go only while no others wait. */
  long sendNext() throws InterruptedException {
    long waitNanos = senderOfRefused.requestedWaitNanos();
    if (waitNanos == 0) {
      waitNanos = sender.sendNext();
    }
    return waitNanos == QueueSender.IDLE ? senderOfRefused.sendNext() : waitNanos;
  }

  /** Drops the result if there is no room, because it would block all later ones. */
  private void setAside(byte[] result, String reason) throws IOException {
    if (refused.bytes() + result.length > spec.queueBytes()) {
      losses.onRefused(1, reason);
      return;
    }
    try {
      refused.append(List.of(result));
    } catch (IOException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw e;
      }
      log.warn("{} drops a refused result: {}", title(), e.getMessage());
      losses.onRefused(1, reason);
    }
  }

  /** Returns the state, without the node's name. Does not block. */
  public PipelineSinkInfo.Builder info() {
    return PipelineSinkInfo.newBuilder()
        .setName(spec.name())
        .setQueued(queue.size())
        .setRefused(refused.size())
        .setSent(sender.sent() + senderOfRefused.sent())
        .setDropped(losses.count())
        .setFault(faults().stream().map(Fault::summary).collect(Collectors.joining("; ")));
  }

  /** Returns the faults of this sink as one problem. Does not block. */
  public Optional<Problem> problem(String site) {
    List<Fault> faults = faults();
    return faults.isEmpty()
        ? Optional.empty()
        : Optional.of(
            ProblemKind.PIPELINE_SINK.of(
                pipeline + "/" + spec.name(),
                site,
                "%s has %d results waiting: %s"
                    .formatted(
                        title(),
                        queue.size(),
                        faults.stream().map(Fault::summary).collect(Collectors.joining("; "))),
                faults.stream().map(Fault::remedy).collect(Collectors.joining("; "))));
  }

  private record Fault(String summary, String remedy) {}

  private List<Fault> faults() {
    List<Fault> faults = new ArrayList<>();
    sender
        .failure(SHORT_PAUSE)
        .map(reason ->
            new Fault(
                reason,
                "check its address and its receiver; the waiting results are sent when that accepts them"))
        .ifPresent(faults::add);
    if (refused.size() > 0) {
      faults.add(
          new Fault(
              "%d results that the receiver refused are set aside%s"
                  .formatted(
                      refused.size(),
                      senderOfRefused.failure(Duration.ZERO).map(" (%s)"::formatted).orElse("")),
              "the refused results are offered each minute; to discard them, delete "
                  + directory.resolve(REFUSED)));
    }
    losses
        .describe(nanos.getAsLong())
        .map(text ->
            new Fault(
                text,
                "check the node's disk and the sink's queueMb; a loss is shown for 10 minutes"))
        .ifPresent(faults::add);
    sizeLimit.fault().ifPresent(text -> faults.add(new Fault(text, SizeLimit.REMEDY)));
    return faults;
  }

  private String title() {
    return "sink %s of pipeline %s".formatted(spec.name(), pipeline);
  }

  /** Stops the delivery, and keeps the results on disk. Blocks. */
  @Override
  public void close() {
    thread.close();
  }
}
