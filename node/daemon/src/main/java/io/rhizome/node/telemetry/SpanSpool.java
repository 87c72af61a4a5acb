// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.telemetry;

import com.google.common.collect.Lists;
import io.opentelemetry.exporter.internal.otlp.traces.TraceRequestMarshaler;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.rhizome.node.outbound.HttpAnswer;
import io.rhizome.node.problem.Problem;
import io.rhizome.node.problem.ProblemKind;
import io.rhizome.node.queue.DiskQueue;
import io.rhizome.node.runtime.RoundDriver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps spans in a queue on disk until the collector accepts them, and sends the oldest first.
 *
 * <p>A record holds a number of spans and their OTLP request. Protobuf messages merge by
 * concatenation, so one post can carry many records. After each post the sender rests as long as
 * the post took, which leaves half of a thin link to requests.
 */
final class SpanSpool implements SpanExporter, RoundDriver.Rounds {
  private static final Logger log = LoggerFactory.getLogger(SpanSpool.class);

  /** A record of this many spans has about 25 kB, which a thin link carries in a few seconds. */
  private static final int SPANS_IN_RECORD = 64;

  /** Posts of this many records stay below the 4 MB that collectors usually accept. */
  private static final int MAX_RECORDS_IN_POST = 32;

  private static final int HEADER_BYTES = Integer.BYTES;
  private static final long QUICK_POST_NANOS = Duration.ofMillis(500).toNanos();
  private static final long MIN_RETRY_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long MAX_RETRY_NANOS = Duration.ofSeconds(15).toNanos();
  private static final long PROBLEM_AFTER_NANOS = Duration.ofMinutes(1).toNanos();

  /** The collector. */
  interface Destination {
    /** Posts an OTLP request, and returns the HTTP status. Blocks. */
    int post(byte[] request) throws IOException, InterruptedException;
  }

  private record Outage(long sinceNanos, String reason) {}

  private final DiskQueue queue;
  private final Destination collector;
  private final RoundDriver sender = new RoundDriver("spans", this);
  final LongAdder exported = new LongAdder();
  final LongAdder refused = new LongAdder();
  final LongAdder dropped = new LongAdder();
  private volatile @Nullable Outage outage;

  /** The numbers of spans in the newest records of the queue, oldest first. Guarded by itself. */
  private final Deque<Integer> spansInRecords = new ArrayDeque<>();

  private int recordsInPost = 1;
  private long restNanos;

  SpanSpool(DiskQueue queue, Destination collector) {
    this.queue = queue;
    this.collector = collector;
  }

  /** Begins to send the spans of an earlier run. */
  void start() {
    sender.wake();
  }

  @Override
  public CompletableResultCode export(Collection<SpanData> spans) {
    List<byte[]> records = new ArrayList<>();

    try {
      for (List<SpanData> part : Lists.partition(List.copyOf(spans), SPANS_IN_RECORD)) {
        ByteArrayOutputStream record = new ByteArrayOutputStream();
        record.writeBytes(ByteBuffer.allocate(HEADER_BYTES).putInt(part.size()).array());
        TraceRequestMarshaler.create(part).writeBinaryTo(record);
        records.add(record.toByteArray());
      }
      append(records);
      sender.wake();
    } catch (IOException e) {
      log.debug("spans bypass their queue", e);
      (postUnqueued(records) ? exported : dropped).add(spans.size());
    }
    return CompletableResultCode.ofSuccess();
  }

  /** Appends records, and counts the spans of those that the full queue dropped for them. */
  private void append(List<byte[]> records) throws IOException {
    synchronized (spansInRecords) {
      long droppedBefore = queue.dropped();
      long sizeBefore = queue.size();
      while (spansInRecords.size() > sizeBefore) {
        spansInRecords.remove();
      }
      long inherited = sizeBefore - spansInRecords.size();
      queue.append(records);
      records.forEach(record -> spansInRecords.add(spansIn(record)));
      for (long i = 0; i < queue.dropped() - droppedBefore && !spansInRecords.isEmpty(); i++) {
        // The size of a record of an earlier run is unknown; it counts as one span.
        dropped.add(i < inherited ? 1 : spansInRecords.remove());
      }
    }
  }

  private static int spansIn(byte[] record) {
    return ByteBuffer.wrap(record).getInt();
  }

  /** Posts records that the disk did not take, so that a full disk alone loses no spans. */
  private boolean postUnqueued(List<byte[]> records) {
    try {
      return collector.post(request(records)) / 100 == 2;
    } catch (IOException e) {
      log.debug("spans are lost: neither the disk nor the collector takes them", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  private static byte[] request(List<byte[]> records) {
    ByteArrayOutputStream request = new ByteArrayOutputStream();
    records.forEach(record -> request.write(record, HEADER_BYTES, record.length - HEADER_BYTES));
    return request.toByteArray();
  }

  @Override
  public boolean hasWork() {
    return queue.size() > 0;
  }

  @Override
  public long intervalNanos() {
    return restNanos;
  }

  @Override
  public void runRound() {
    long start = System.nanoTime();
    try {
      sendOldest();
      restNanos = System.nanoTime() - start;
      recordsInPost =
          restNanos < QUICK_POST_NANOS
              ? Math.min(MAX_RECORDS_IN_POST, 2 * recordsInPost)
              : Math.max(1, recordsInPost / 2);
      if (outage != null) {
        log.info("the collector of traces accepts spans again");
        outage = null;
      }
    } catch (IOException e) {
      Outage before = outage;
      if (before == null) {
        log.warn("spans wait on disk for their collector: {}", e.getMessage());
      }
      outage =
          new Outage(before == null ? start : before.sinceNanos(), String.valueOf(e.getMessage()));
      recordsInPost = 1;
      restNanos = Math.min(MAX_RETRY_NANOS, Math.max(MIN_RETRY_NANOS, 2 * restNanos));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void sendOldest() throws IOException, InterruptedException {
    List<DiskQueue.Entry> entries = queue.peek(recordsInPost, Long.MAX_VALUE);
    if (entries.isEmpty()) {
      return;
    }
    List<byte[]> records = entries.stream().map(DiskQueue.Entry::content).toList();

    int status = collector.post(request(records));
    // A refused post of several records is retried one by one, so that only a bad record is lost.
    if (status / 100 != 2 && !(HttpAnswer.of(status).refusesBody() && records.size() == 1)) {
      throw new IOException("HTTP status " + status);
    }
    synchronized (spansInRecords) {
      queue.acknowledge(entries.get(entries.size() - 1).sequence());
    }
    for (byte[] record : records) {
      (status / 100 == 2 ? exported : refused).add(spansIn(record));
    }
  }

  /** The bytes of the spans that wait on disk. */
  long waitingBytes() {
    return queue.bytes();
  }

  /** The outage of the collector, once it has lasted a minute. */
  List<Problem> problems(long nowNanos) {
    Outage now = outage;
    return now == null || nowNanos - now.sinceNanos() < PROBLEM_AFTER_NANOS
        ? List.of()
        : List.of(
            ProblemKind.TRACES_WAITING.ofThisNode(
                "%d kB of spans wait on disk for their collector: %s"
                    .formatted(queue.bytes() / 1000, now.reason()),
                "check the collector that telemetry.otlp names"));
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
    var unused =
        sender
            .submit(
                () -> {
                  while (hasWork() && outage == null && !Thread.currentThread().isInterrupted()) {
                    runRound();
                  }
                  return true;
                })
            .completeOnTimeout(false, OtlpTracing.CLOSE_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
            .join();
    sender.close();
    return CompletableResultCode.ofSuccess();
  }
}
