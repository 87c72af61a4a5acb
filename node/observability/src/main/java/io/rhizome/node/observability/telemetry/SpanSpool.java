// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import com.google.common.collect.Lists;
import io.opentelemetry.exporter.internal.otlp.traces.TraceRequestMarshaler;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.rhizome.node.base.outbound.PostResponse;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.queue.QueueLosses;
import io.rhizome.node.base.queue.QueueSender;
import io.rhizome.node.base.queue.Receipt;
import io.rhizome.node.base.queue.SenderThread;
import io.rhizome.node.base.runtime.NodeRuntime;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps spans in a queue on disk until the collector accepts them, and sends the oldest first.
 *
 * <p>A record holds a number of spans and their OTLP request. Protobuf messages merge by
 * concatenation, so one post can carry many records. After each post the sender rests as long as
 * the post took, which leaves half of a thin link to requests.
 *
 * <p>OpenTelemetry's own exporter sends only spans that are in memory, and through another HTTP
 * client than the node's, so this class uses only its marshaler.
 */
final class SpanSpool implements SpanExporter {
  private static final Logger log = LoggerFactory.getLogger(SpanSpool.class);

  /** A record of this many spans has about 25 kB, which a thin link carries in a few seconds. */
  private static final int SPANS_IN_RECORD = 64;

  private static final int MAX_RECORDS_IN_POST = 32;
  private static final int HEADER_BYTES = Integer.BYTES;
  private static final Duration QUICK_POST = Duration.ofMillis(500);
  private static final Duration PROBLEM_AFTER = Duration.ofMinutes(1);
  private static final QueueSender.Retries RETRIES =
      new QueueSender.Retries(Duration.ofSeconds(1), Duration.ofSeconds(15));

  /** The collector. */
  interface Destination {
    /** Posts an OTLP request. Blocks. */
    PostResponse post(byte[] request) throws IOException, InterruptedException;
  }

  private final DiskQueue queue;
  private final Destination collector;
  private final QueueLosses losses;
  private final QueueSender sender;
  private final SenderThread thread;
  private final NodeRuntime runtime;
  private final LongAdder exported = new LongAdder();

  /** Completes when the sender has nothing more to do for a node that stops. */
  private final CompletableFuture<Boolean> drained = new CompletableFuture<>();

  private volatile boolean stopping;

  SpanSpool(DiskQueue queue, Destination collector, NodeRuntime runtime) {
    this.runtime = runtime;
    this.queue = queue;
    this.collector = collector;
    queue.countItemsWith(SpanSpool::spansIn);
    losses = new QueueLosses("spans", queue);
    Outlet outlet = new CollectorOutlet();
    sender =
        new QueueSender(
            "the collector of traces",
            queue,
            outlet,
            (record, reason) -> losses.onRefused(spansIn(record), reason),
            RETRIES,
            runtime::nanos);
    thread = new SenderThread("spans", this::sendNext, outlet, runtime);
  }

  /** Begins to send, first the spans of an earlier run. */
  void start() {
    thread.start();
  }

  private long sendNext() throws InterruptedException {
    long waitNanos = sender.sendNext();
    if (stopping && isDrained()) {
      drained.complete(true);
    }
    return waitNanos;
  }

  private boolean isDrained() {
    return queue.size() == 0 || sender.failure(Duration.ZERO).isPresent();
  }

  @Override
  public CompletableResultCode export(Collection<SpanData> spans) {
    try {
      List<byte[]> records = new ArrayList<>();
      for (List<SpanData> part : Lists.partition(List.copyOf(spans), SPANS_IN_RECORD)) {
        ByteArrayOutputStream record = new ByteArrayOutputStream();
        record.writeBytes(ByteBuffer.allocate(HEADER_BYTES).putInt(part.size()).array());
        TraceRequestMarshaler.create(part).writeBinaryTo(record);
        records.add(record.toByteArray());
      }
      queue.append(records);
      thread.wake();
    } catch (IOException e) {
      log.debug("spans are lost", e);
      losses.onNotQueued(spans.size());
    }
    return CompletableResultCode.ofSuccess();
  }

  private static int spansIn(byte[] record) {
    return ByteBuffer.wrap(record).getInt();
  }

  private final class CollectorOutlet implements Outlet {
    private int recordsInPost = 1;

    @Override
    public int batchSize() {
      return recordsInPost;
    }

    @Override
    public Receipt deliver(List<byte[]> records) throws IOException, InterruptedException {
      ByteArrayOutputStream request = new ByteArrayOutputStream();
      records.forEach(record -> request.write(record, HEADER_BYTES, record.length - HEADER_BYTES));
      int recordsBefore = recordsInPost;
      // Only an accepted post keeps the size.
      recordsInPost = 1;
      long startNanos = runtime.nanos();
      PostResponse answer = collector.post(request.toByteArray());
      if (!answer.accepted()) {
        return Receipt.of(answer);
      }
      count(records.stream().mapToLong(SpanSpool::spansIn).sum(), PartialSuccess.of(answer.body()));
      Duration took = Duration.ofNanos(runtime.nanos() - startNanos);
      recordsInPost =
          took.compareTo(QUICK_POST) < 0
              ? Math.min(MAX_RECORDS_IN_POST, 2 * recordsBefore)
              : Math.max(1, recordsBefore / 2);
      return new Receipt(Receipt.Outcome.ACCEPTED, "", took);
    }

    private void count(long posted, PartialSuccess partial) {
      long rejected = Math.min(posted, partial.rejectedSpans());
      if (rejected > 0) {
        losses.onRefused(rejected, partial.reason());
      }
      exported.add(posted - Math.max(0, rejected));
    }
  }

  /** The spans that the collector accepted. */
  long exported() {
    return exported.sum();
  }

  /** The spans that the collector refused, while it accepted others. */
  long refused() {
    return losses.refused();
  }

  /** The spans that the queue had no room for, or that a damaged file held. */
  long dropped() {
    return losses.count() - losses.refused();
  }

  /** The bytes of the spans that wait. */
  long waitingBytes() {
    return queue.bytes();
  }

  /** The outage of the collector, once it has lasted a minute, and the recent losses. */
  List<Problem> problems() {
    return Stream.concat(
            sender
                .failure(PROBLEM_AFTER)
                .map(reason ->
                    "%d kB of spans wait on disk for their collector: %s"
                        .formatted(queue.bytes() / 1000, reason))
                .stream(),
            losses.describe(runtime.nanos()).stream())
        .reduce((first, second) -> first + "; " + second)
        .map(summary ->
            ProblemKind.TRACES_WAITING.ofThisNode(
                summary, "check the collector that telemetry.otlp names, and the node's disk"))
        .stream()
        .toList();
  }

  @Override
  public CompletableResultCode flush() {
    return CompletableResultCode.ofSuccess();
  }

  /**
   * Gives a reachable collector some seconds for the last spans. The rest waits for the next run.
   */
  @Override
  public CompletableResultCode shutdown() {
    stopping = true;
    if (!isDrained()) {
      var _ = runtime.completeOnTimeout(drained, false, OtlpTracing.CLOSE_LIMIT).join();
    }
    thread.close();
    return CompletableResultCode.ofSuccess();
  }
}
