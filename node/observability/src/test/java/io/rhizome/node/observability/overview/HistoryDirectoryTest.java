// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.mesh.v1.HistoryRecord;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.history.FeedSource;
import io.rhizome.node.observability.reports.history.History;
import io.rhizome.v1.Report;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryDirectoryTest {
  private static final FeedSource SITE = new FeedSource.OfSite("rome");
  private static final long HOUR = 500_000;
  private static final long MINUTE = HOUR * Minutes.PER_HOUR;

  private Path directory;
  private HistoryDirectory disk;

  @BeforeEach
  void createDisk(@TempDir Path parent) {
    directory = parent.resolve("history");
    disk = new HistoryDirectory(directory);
  }

  @AfterEach
  void closeDisk() throws IOException {
    disk.close();
  }

  private static void add(History history, long minute) {
    history.put(
        HistoryRecord.newBuilder()
            .setReport(Report.newBuilder().setSite("rome").setMinute(minute).setNodeMinutes(1))
            .build());
    history.flush(minute);
  }

  private List<Long> minutesAfterRestart() throws IOException {
    History history = History.open(disk, History.MAX_BYTES);
    return LongStream.range(MINUTE, MINUTE + 10)
        .boxed()
        .flatMap(minute -> history.report(SITE, minute).stream())
        .map(record -> record.getReport().getMinute() - MINUTE)
        .toList();
  }

  @Test
  void aWriteThatIsTornAtAnyByteLosesOnlyItself() throws IOException {
    History history = History.open(disk, History.MAX_BYTES);
    Path file = directory.resolve(HOUR + ".hour");
    add(history, MINUTE);
    int kept = (int) Files.size(file);
    add(history, MINUTE + 1);
    byte[] whole = Files.readAllBytes(file);

    for (int length = kept; length < whole.length; length++) {
      Files.write(file, Arrays.copyOf(whole, length));
      add(History.open(disk, History.MAX_BYTES), MINUTE + 2);

      assertThat(minutesAfterRestart()).as("torn at %d", length).containsExactly(0L, 2L);
    }
  }

  @Test
  void recordsWaitInMemoryWhileTheDiskRefusesThem() throws IOException {
    Files.createFile(directory);
    History history = History.open(disk, History.MAX_BYTES);
    add(history, MINUTE);
    assertThat(history.failure()).isPresent();
    assertThat(history.report(SITE, MINUTE)).isPresent();

    Files.delete(directory);
    add(history, MINUTE + 1);

    assertThat(history.failure()).isEmpty();
    assertThat(minutesAfterRestart()).containsExactly(0L, 1L);
  }

  @Test
  void doesNotWriteBehindTheEndOfADeletedFile() throws IOException {
    History history = History.open(disk, History.MAX_BYTES);
    add(history, MINUTE);
    Files.delete(directory.resolve(HOUR + ".hour"));

    assertThatThrownBy(() -> add(history, MINUTE + 1)).isInstanceOf(UncheckedIOException.class);
    add(History.open(disk, History.MAX_BYTES), MINUTE + 2);

    assertThat(minutesAfterRestart()).containsExactly(2L);
  }

  @Test
  void keepsAWeek() throws IOException {
    History history = History.open(disk, History.MAX_BYTES);
    for (long minute = MINUTE; minute <= MINUTE + Minutes.KEPT; minute += Minutes.PER_HOUR) {
      add(history, minute);
    }
    assertThat(history.firstMinute(SITE)).hasValue(MINUTE);

    add(history, MINUTE + Minutes.KEPT + Minutes.PER_HOUR);

    assertThat(disk.sizes()).hasSize(7 * 24 + 1).doesNotContainKey(HOUR);
  }

  @Test
  void deletesNothingWhenTheClockJumpsAhead() throws IOException {
    History history = History.open(disk, History.MAX_BYTES);
    add(history, MINUTE);

    add(history, MINUTE + 4L * Minutes.KEPT);
    add(history, MINUTE + 1);

    assertThat(minutesAfterRestart()).containsExactly(0L, 1L);
  }

  @Test
  void dropsTheOldestHoursBeyondItsBytesAndDoesNotTakeThemAgain() throws IOException {
    History history = History.open(disk, 60);
    for (int hour = 0; hour < 5; hour++) {
      add(history, MINUTE + (long) hour * Minutes.PER_HOUR);
    }
    history.put(
        HistoryRecord.newBuilder()
            .setReport(Report.newBuilder().setSite("rome").setMinute(MINUTE))
            .build());

    assertThat(disk.sizes()).containsOnlyKeys(HOUR + 3, HOUR + 4);
    assertThat(history.report(SITE, MINUTE)).isEmpty();
  }
}
