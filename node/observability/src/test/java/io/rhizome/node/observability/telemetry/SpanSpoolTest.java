// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.sdk.testing.trace.TestSpanData;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.data.StatusData;
import io.rhizome.node.Patience;
import io.rhizome.node.base.outbound.PostResponse;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.runtime.TestRuntimes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpanSpoolTest {
  private static final Pattern NAME = Pattern.compile("span-([0-9]+);");

  @TempDir Path directory;
  private final List<Integer> received = new CopyOnWriteArrayList<>();
  private final AtomicLong nanos = new AtomicLong();
  private volatile int status = 200;
  private volatile String responseHex = "";

  private SpanSpool start(long maxBytes) throws IOException {
    SpanSpool spool =
        new SpanSpool(
            DiskQueue.open(directory.resolve("spans"), maxBytes, DiskQueue.WhenFull.DROP_OLDEST),
            this::collect,
            TestRuntimes.withNanos(nanos::get));
    spool.start();
    return spool;
  }

  private PostResponse collect(byte[] request) {
    int answer = new String(request, ISO_8859_1).contains("span--1;") ? 400 : status;
    if (answer == 200) {
      NAME.matcher(new String(request, ISO_8859_1))
          .results()
          .forEach(name -> received.add(Integer.parseInt(name.group(1))));
    }
    return new PostResponse(answer, Duration.ZERO, HexFormat.of().parseHex(responseHex));
  }

  private static List<SpanData> spans(int from, int to) {
    return IntStream.range(from, to)
        .<SpanData>mapToObj(i ->
            TestSpanData.builder()
                .setName("span-" + i + ";")
                .setKind(SpanKind.SERVER)
                .setStartEpochNanos(1)
                .setEndEpochNanos(2)
                .setHasEnded(true)
                .setStatus(StatusData.ok())
                .build())
        .toList();
  }

  private static void await(Callable<Boolean> condition) {
    Patience.await().until(condition);
  }

  @Test
  void sendsEverySpanOnceAndInOrderAfterAnOutageAndARestart() throws IOException {
    status = 503;
    SpanSpool before = start(1 << 24);
    before.export(spans(0, 4_608));
    await(() -> {
      nanos.addAndGet(Duration.ofMinutes(1).toNanos());
      return !before.problems().isEmpty();
    });
    assertThat(before.problems()).map(Problem::summary).singleElement().asString().contains("503");
    before.shutdown();

    status = 200;
    SpanSpool after = start(1 << 24);
    after.export(spans(4_608, 5_000));
    await(() -> after.exported() == 5_000);
    after.shutdown();
    assertThat(received).isEqualTo(IntStream.range(0, 5_000).boxed().toList());
  }

  @Test
  void dropsAndCountsTheOldestSpansWhenTheQueueIsFull() throws IOException {
    status = 503;
    SpanSpool spool = start(10_000);
    for (int i = 0; i < 500; i += 10) {
      spool.export(spans(i, i + 10));
    }
    int dropped = (int) spool.dropped();
    assertThat(dropped).isPositive();
    assertThat(summary(spool)).contains("lost " + dropped + " spans for lack of room");
    spool.shutdown();

    status = 200;
    SpanSpool after = start(10_000);
    await(() -> after.waitingBytes() == 0);
    after.shutdown();
    assertThat(received).isEqualTo(IntStream.range(dropped, 500).boxed().toList());
  }

  private static String summary(SpanSpool spool) {
    return spool.problems().get(0).summary();
  }

  @Test
  void givesUpOnInvalidSpansOnlyIfTheCollectorAcceptsOthers() throws IOException {
    status = 400;
    SpanSpool before = start(10_000);
    before.export(spans(-1, 0));
    before.export(spans(0, 3));
    before.shutdown();
    assertThat(before.refused()).isZero();

    status = 200;
    SpanSpool after = start(10_000);
    await(() -> after.waitingBytes() == 0);
    after.shutdown();
    assertThat(received).containsExactly(0, 1, 2);
    assertThat(after.refused()).isEqualTo(1);
  }

  @Test
  void spansThatAPartialSuccessRejectsAreNotExported() throws IOException {
    // The ExportTraceServiceResponse of OTLP 1.3, with 2 rejected spans and the message "old".
    responseHex = "0a07" + "0802" + "12036f6c64";
    SpanSpool spool = start(10_000);
    spool.export(spans(0, 5));
    await(() -> spool.waitingBytes() == 0);
    spool.shutdown();

    assertThat(spool.exported()).isEqualTo(3);
    assertThat(spool.refused()).isEqualTo(2);
    assertThat(summary(spool)).isEqualTo("lost 2 spans that the receiver refused (old)");
  }

  @Test
  void sendsSpansThatTheDiskDoesNotTakeAndReportsTheDisk() throws IOException {
    SpanSpool spool = start(10_000);
    Files.createFile(directory.resolve("spans"));
    spool.export(spans(0, 3));
    await(() -> spool.exported() == 3);
    spool.shutdown();

    assertThat(received).containsExactly(0, 1, 2);
    assertThat(summary(spool)).startsWith("cannot write to the queue");
  }
}
