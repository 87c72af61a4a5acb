// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.outbound.PostResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a sender in virtual time. The receiver refuses each message that holds a "bad" record. */
class QueueSenderTest {
  private final List<String> arrived = new ArrayList<>();
  private final List<String> givenUp = new ArrayList<>();
  private final Path directory;
  private final DiskQueue queue;
  private final QueueSender sender;
  private Function<List<String>, PostResponse> receiver = QueueSenderTest::refuseBad;
  private int messages;
  private long nowNanos;

  QueueSenderTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    queue = DiskQueue.open(directory, 1 << 20, DiskQueue.WhenFull.REFUSE);
    Outlet outlet =
        new Outlet() {
          @Override
          public int batchSize() {
            return 4;
          }

          @Override
          public Receipt deliver(List<byte[]> records) {
            List<String> texts = records.stream().map(one -> new String(one, UTF_8)).toList();
            PostResponse answer = receiver.apply(texts);
            messages++;
            arrived.addAll(answer.accepted() ? texts : List.of());
            return Receipt.of(answer);
          }
        };
    sender =
        new QueueSender(
            "the receiver",
            queue,
            outlet,
            (record, reason) -> givenUp.add(new String(record, UTF_8)),
            new QueueSender.Retries(Duration.ofSeconds(1), Duration.ofSeconds(5)),
            () -> nowNanos);
  }

  private static PostResponse refuseBad(List<String> texts) {
    return PostResponse.of(texts.stream().anyMatch(text -> text.startsWith("bad")) ? 400 : 204);
  }

  private void append(List<String> texts) throws IOException {
    queue.append(texts.stream().map(text -> text.getBytes(UTF_8)).toList());
  }

  private static List<String> numbered(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
  }

  private void run(int seconds) throws InterruptedException {
    for (int second = 0; second < seconds; second++) {
      sender.sendDue();
      nowNanos += Duration.ofSeconds(1).toNanos();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {301, 400, 401, 404, 409, 413, 422, 429, 500})
  void aReceiverThatTakesNothingLosesNothingAndThenGetsAllInOrder(int status) throws Exception {
    receiver = texts -> PostResponse.of(status);
    append(numbered("r", 20));
    run(600);

    assertThat(queue.size()).isEqualTo(20);
    assertThat(sender.failure(Duration.ofMinutes(9))).contains("HTTP status " + status);
    assertThat(messages).as("at most four messages in 5 s").isLessThan(500);

    receiver = QueueSenderTest::refuseBad;
    run(6);
    assertThat(arrived).isEqualTo(numbered("r", 20));
    assertThat(givenUp).isEmpty();
    assertThat(sender.failure(Duration.ZERO)).isEmpty();
  }

  @Test
  void aDiskThatTakesNoCursorNeitherSlowsTheDeliveryNorBlamesTheReceiver() throws Exception {
    append(numbered("r", 20));
    Files.delete(directory.resolve("cursor"));
    Files.createDirectory(directory.resolve("cursor"));
    run(1);

    assertThat(arrived).isEqualTo(numbered("r", 20));
    assertThat(sender.failure(Duration.ZERO)).isEmpty();
  }

  @Test
  void aRefusedRecordIsGivenUpAtOnceIfALaterOneIsAccepted() throws Exception {
    append(List.of("a", "bad", "b", "c", "d", "e"));
    run(1);

    assertThat(arrived).containsExactly("a", "b", "c", "d", "e");
    assertThat(givenUp).containsExactly("bad");
    assertThat(sender.sent()).isEqualTo(5);
  }

  @Test
  void aRefusedRecordStaysUntilALaterOneIsAccepted() throws Exception {
    append(List.of("a", "bad"));
    run(60);
    assertThat(queue.size()).isEqualTo(1);
    assertThat(sender.isRefused()).isTrue();

    append(List.of("b"));
    run(6);
    assertThat(arrived).containsExactly("a", "b");
    assertThat(givenUp).containsExactly("bad");
  }

  @Test
  void manyRefusedRecordsInARowDoNotBlockOneThatWasRefusedInAnOutage() throws Exception {
    receiver = texts -> PostResponse.of(400);
    append(Stream.concat(numbered("bad", 20).stream(), Stream.of("a")).toList());
    run(600);

    receiver = QueueSenderTest::refuseBad;
    run(60);
    assertThat(arrived).containsExactly("a");
    assertThat(givenUp).isEqualTo(numbered("bad", 20));
  }

  @ParameterizedTest
  @ValueSource(ints = {413, 429, 503})
  void waitsAsLongAsRetryAfterSays(int status) throws Exception {
    receiver = texts -> new PostResponse(status, Duration.ofSeconds(40), new byte[0]);
    append(List.of("a"));
    run(1);
    append(List.of("b"));
    receiver = QueueSenderTest::refuseBad;
    run(39);
    assertThat(messages).isEqualTo(1);

    run(1);
    assertThat(arrived).containsExactly("a", "b");
  }

  @Test
  void waitsFiveMinutesAtMostAndNoLongerIfTheClockIsSetBack() throws Exception {
    receiver = texts -> new PostResponse(503, Duration.ofSeconds(Long.MAX_VALUE), new byte[0]);
    append(List.of("a"));
    run(301);
    assertThat(messages).isEqualTo(2);

    nowNanos -= Duration.ofDays(1).toNanos();
    run(1);
    assertThat(messages).isEqualTo(3);
  }

  @Test
  void eachGoodRecordArrivesOnceThroughRandomOutages() throws Exception {
    long seed = new Random().nextLong();
    Random random = new Random(seed);
    List<String> all = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      all.add((random.nextInt(3) == 0 ? "bad" : "good") + i);
      append(List.of(all.get(i)));
      int status = List.of(0, 400, 404, 503).get(random.nextInt(4));
      receiver = texts -> status == 0 ? refuseBad(texts) : PostResponse.of(status);
      run(random.nextInt(8));
    }
    receiver = QueueSenderTest::refuseBad;
    all.add("good at last");
    append(List.of("good at last"));
    run(600);

    assertThat(arrived)
        .as("seed %d", seed)
        .containsExactlyInAnyOrderElementsOf(all.stream().filter(r -> r.startsWith("g")).toList());
    assertThat(givenUp)
        .as("seed %d", seed)
        .isEqualTo(all.stream().filter(record -> record.startsWith("bad")).toList());
  }
}
