// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.base.queue.DiskQueue.WhenFull;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskQueueTest {
  @TempDir Path directory;

  private DiskQueue open(long maxBytes) throws IOException {
    return DiskQueue.open(directory, maxBytes, WhenFull.REFUSE);
  }

  private static void append(DiskQueue queue, String... texts) throws IOException {
    queue.append(Stream.of(texts).map(text -> text.getBytes(UTF_8)).toList());
  }

  private static List<String> waiting(DiskQueue queue) throws IOException {
    return queue.peek(1000, 1 << 20).stream().map(e -> new String(e.content(), UTF_8)).toList();
  }

  private Path segment(int first) {
    return directory.resolve("%018d.queue".formatted(first));
  }

  @Test
  void keepsWhatIsNotAcknowledgedAcrossRestarts() throws IOException {
    DiskQueue queue = open(320);
    append(queue, "a", "b", "");
    append(queue, "c", "d");
    assertThat(queue.peek(2, 100)).hasSize(2);
    assertThat(queue.peek(9, 1)).hasSize(1);
    queue.acknowledge(1);
    queue.acknowledge(0);

    queue = open(320);
    assertThat(waiting(queue)).containsExactly("", "c", "d");
    queue.acknowledge(4);
    queue = open(320);
    assertThat(queue.size()).isZero();
    append(queue, "e");
    assertThat(queue.peek(9, 100)).extracting(DiskQueue.Entry::sequence).containsExactly(5L);
  }

  @Test
  void aLargeQueueWhoseReaderKeepsUpTakesLittleDisk() throws IOException {
    DiskQueue queue = open(256 << 20);
    for (int i = 0; i < 12; i++) {
      append(queue, "a".repeat(50_000));
      queue.acknowledge(i);
      try (Stream<Path> files = Files.list(directory)) {
        assertThat(files.mapToLong(file -> file.toFile().length()).sum()).isLessThan(128 << 10);
      }
    }

    append(open(256 << 20), "b");
    queue = open(256 << 20);
    assertThat(queue.peek(9, 100)).extracting(DiskQueue.Entry::sequence).containsExactly(12L);
    assertThat(queue.dropped()).isZero();
  }

  @Test
  void keepsWholeRecordsAfterACrashAtAnyByte() throws IOException {
    append(open(4096), "aa", "bb");
    byte[] whole = Files.readAllBytes(segment(0));
    for (int length = 0; length < whole.length; length++) {
      byte[] torn = Arrays.copyOf(whole, length);
      for (byte[] left : List.of(torn, Arrays.copyOf(torn, 64))) {
        Files.write(segment(0), left);
        assertThat(open(4096).dropped()).isZero();
        append(open(4096), "cc");
        assertThat(waiting(open(4096)))
            .isEqualTo(length < 10 ? List.of("cc") : List.of("aa", "cc"));
      }
    }
  }

  @Test
  void refusesWhenFullUntilRecordsAreAcknowledged() throws IOException {
    DiskQueue queue = open(20);
    append(queue, "aa", "bb");
    assertThatThrownBy(() -> append(queue, "cc")).isInstanceOf(QueueFullException.class);
    queue.acknowledge(0);
    append(queue, "cc");
    assertThat(waiting(queue)).containsExactly("bb", "cc");
  }

  @Test
  void dropsAndCountsTheOldestWhenFull() throws IOException {
    DiskQueue queue = DiskQueue.open(directory, 30, WhenFull.DROP_OLDEST);
    for (String text : List.of("aa", "bb", "cc", "dd", "ee")) {
      append(queue, text);
    }
    queue.acknowledge(0);
    assertThat(queue.dropped()).isEqualTo(2);
    assertThat(waiting(open(30))).containsExactly("cc", "dd", "ee");
  }

  @Test
  void goesOnAfterAFailedWrite() throws IOException {
    DiskQueue queue = open(100);
    append(queue, "aa");
    Files.createDirectory(segment(1));
    assertThatThrownBy(() -> append(queue, "bb")).hasMessageContaining(directory.toString());
    assertThat(waiting(queue)).containsExactly("aa");
    Files.delete(segment(1));
    append(queue, "cc");
    assertThat(waiting(open(100))).containsExactly("aa", "cc");
  }

  @Test
  void skipsAndCountsDamagedRecords() throws IOException {
    DiskQueue queue = open(100);
    append(queue, "aa");
    append(queue, "bb");
    Files.write(segment(0), new byte[10]);
    assertThat(waiting(queue)).containsExactly("bb");
    assertThat(queue.dropped()).isEqualTo(1);
    assertThat(open(100).dropped()).isEqualTo(1);
  }

  @Test
  void losesOnlyTheRecordWhoseContentIsDamaged() throws IOException {
    append(open(4096), "aa", "bb", "cc");
    damage(18);

    DiskQueue queue = open(4096);
    assertThat(waiting(queue)).containsExactly("aa");
    queue.acknowledge(0);
    assertThat(waiting(queue)).containsExactly("cc");
    assertThat(queue.dropped()).isEqualTo(1);
  }

  @Test
  void reportsADamagedHeaderInTheLastFileForTenMinutes() throws IOException {
    append(open(4096), "aa", "bb", "cc");
    damage(10);

    QueueLosses losses = new QueueLosses("results", open(4096));
    assertThat(losses.describe(0)).contains("lost 1 results or more in damaged or deleted files");
    assertThat(losses.describe(Duration.ofMinutes(10).toNanos())).isEmpty();
  }

  private void damage(int offset) throws IOException {
    byte[] content = Files.readAllBytes(segment(0));
    content[offset] ^= 0x55;
    Files.write(segment(0), content);
  }

  @Test
  void keepsNewRecordsAfterItsFileWasDeleted() throws IOException {
    DiskQueue queue = open(4096);
    append(queue, "aa");
    Files.delete(segment(0));
    append(queue, "bb");

    assertThat(waiting(queue)).containsExactly("bb");
    assertThat(queue.dropped()).isEqualTo(1);
    assertThat(open(4096).dropped()).isEqualTo(1);
  }

  @Test
  void aQueueThatDropsKeepsRecordsInMemoryUntilTheDiskTakesThem() throws IOException {
    DiskQueue queue = DiskQueue.open(directory, 100, WhenFull.DROP_OLDEST);
    QueueLosses losses = new QueueLosses("alerts", queue);
    append(queue, "aa");
    Files.createDirectory(segment(1));
    append(queue, "bb");
    assertThat(waiting(queue)).containsExactly("aa", "bb");
    assertThat(losses.describe(0).orElseThrow()).startsWith("cannot write to the queue in");

    Files.delete(segment(1));
    append(queue, "cc");
    assertThat(waiting(open(100))).containsExactly("aa", "bb", "cc");
    assertThat(losses.describe(0)).isEmpty();
  }

  @Test
  void aQueueThatDropsWorksInMemoryIfItCannotBeOpened() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));
    assertThatThrownBy(() -> DiskQueue.open(file, 20, WhenFull.REFUSE))
        .isInstanceOf(IOException.class);

    DiskQueue queue = DiskQueue.open(file, 20, WhenFull.DROP_OLDEST);
    append(queue, "aa", "bb");
    append(queue, "cc");
    queue.acknowledge(1);
    assertThat(waiting(queue)).containsExactly("cc");
    assertThat(new QueueLosses("spans", queue).describe(0).orElseThrow())
        .contains("repair or delete it", "lost 1 spans for lack of room");
  }
}
