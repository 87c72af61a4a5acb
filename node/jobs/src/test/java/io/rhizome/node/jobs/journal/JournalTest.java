// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.site.TestNode;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JournalTest {
  private static final JobId ID = new JobId("night-1");
  private static final JobSpec SPEC = new JobSpec(ID, "lab", "digits", 2, 3, Duration.ofHours(1));

  private final List<String> warnings = new ArrayList<>();
  @TempDir Path directory;

  private Journal open() throws IOException {
    return Journal.open(directory, 1 << 30, System::nanoTime, warnings::add);
  }

  private static byte[] item(int number) {
    return ("item " + number).getBytes(StandardCharsets.UTF_8);
  }

  private static JournalEntry sealed(Journal journal, int items) throws IOException {
    try (ItemsFile file = journal.uploads().open(ID, "lab")) {
      for (int i = 0; i < items; i++) {
        file.add(item(i));
      }
      JournalEntry entry = journal.uploads().complete(new Job(SPEC, items, 7), file);
      journal.seal(entry);
      return entry;
    }
  }

  @Test
  void aSealedJobSurvivesARestart() throws Exception {
    JournalEntry made = sealed(open(), 40);
    JournalEntry found = open().entry(ID).orElseThrow();
    assertThat(found).isEqualTo(made);
    assertThat(found.job().spec()).isEqualTo(SPEC);
    assertThat(TestNode.items(open(), found, 2)).hasSize(8).startsWith(item(32));
    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"uploads/night-1@0123", "coming/job-1"})
  void recoversASealedJobAfterACrashBeforeItsRename(String made) throws Exception {
    JournalEntry entry = sealed(open(), 40);
    Files.move(directory.resolve("jobs/night-1"), directory.resolve(made));
    assertThat(open().entries()).containsExactly(entry);
    assertThat(directory.resolve(made)).doesNotExist();
    assertThat(TestNode.items(open(), entry, 2)).hasSize(8).startsWith(item(32));
    assertThat(warnings).isEmpty();
  }

  @Test
  void discardsAPartlyReplicatedJobAfterACrash() throws Exception {
    JournalEntry entry = sealed(open(), 40);
    Path file = directory.resolve("jobs/night-1");
    Path made = directory.resolve("coming/job-1");
    Files.write(made, Arrays.copyOf(Files.readAllBytes(file), (int) entry.bytes()));
    Files.delete(file);
    assertThat(open().entries()).isEmpty();
    assertThat(made).doesNotExist();
    assertThat(warnings).isEmpty();
  }

  @Test
  void anUploadResumesAfterTheLastCompleteItem() throws Exception {
    Journal journal = open();
    try (ItemsFile file = journal.uploads().open(ID, "lab")) {
      file.add(item(0));
      file.add(item(1));
    }
    try (var uploads = Files.list(directory.resolve("uploads"))) {
      Path upload = uploads.findFirst().orElseThrow();
      Files.write(upload, new byte[] {0, 0, 9, 9, 1}, StandardOpenOption.APPEND);
    }
    assertThat(open().uploads().itemCount(ID, "lab")).isEqualTo(2);
    assertThat(open().uploads().itemCount(ID, "another")).isZero();
    try (ItemsFile file = open().uploads().open(ID, "lab")) {
      assertThat(journal.room().incomingBytes()).isEqualTo(2L * (4 + item(0).length));
      file.add(item(2));
      JournalEntry entry = journal.uploads().complete(new Job(SPEC, 3, 7), file);
      journal.seal(entry);
      assertThat(TestNode.items(journal, entry, 0)).containsExactly(item(0), item(1), item(2));
    }
  }

  @Test
  void aCompletedUploadReadsTheSameBeforeAndAfterSealing() throws Exception {
    Journal journal = open();
    try (ItemsFile file = journal.uploads().open(ID, "lab")) {
      file.add(item(0));
      JournalEntry entry = journal.uploads().complete(new Job(SPEC, 1, 7), file);
      assertThat(journal.entry(ID)).isEmpty();
      ByteBuffer before = ByteBuffer.allocate((int) entry.bytes());
      journal.read(entry, before::put);
      journal.seal(entry);
      assertThat(journal.entry(ID)).contains(entry);
      ByteBuffer after = ByteBuffer.allocate((int) entry.bytes());
      journal.read(entry, after::put);
      assertThat(after.flip()).isEqualTo(before.flip());
      journal.seal(entry);
    }
  }

  @Test
  void setsAsideAndReportsATruncatedJob() throws Exception {
    JournalEntry entry = sealed(open(), 40);
    Path file = directory.resolve("jobs/night-1");
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) entry.bytes() + 20));
    assertThat(open().entries()).isEmpty();
    assertThat(warnings).hasSize(1).first().asString().contains("night-1");
    assertThat(directory.resolve("aside/night-1")).isNotEmptyFile();
  }

  @ParameterizedTest
  @ValueSource(strings = {"jobs/night-1", "uploads/night-1@0123", "coming/job-1"})
  void setsAsideAJobOfANewerReleaseAndRestoresItOnceReadable(String made) throws Exception {
    JournalEntry entry = sealed(open(), 40);
    Path file = directory.resolve("jobs/night-1");
    byte[] bytes = Files.readAllBytes(file);
    int format = (int) entry.bytes() + ItemsFile.LENGTH_BYTES;
    bytes[format] = 99;
    Files.delete(file);
    Files.write(directory.resolve(made), bytes);

    assertThat(open().entries()).isEmpty();
    Path aside = directory.resolve("aside").resolve(Path.of(made).getFileName());
    assertThat(warnings)
        .hasSize(1)
        .first()
        .asString()
        .contains(aside.toString(), "format 99", "delete the file");
    assertThat(open().entries()).isEmpty();
    assertThat(aside).hasBinaryContent(bytes);

    bytes[format] = 2;
    Files.write(aside, bytes);
    assertThat(open().entries()).containsExactly(entry);
    assertThat(aside).doesNotExist();
  }

  @Test
  void uploadsInProgressCountAgainstTheSizeLimit() throws Exception {
    int room = 1 << 20;
    Journal small =
        Journal.open(directory, JournalQuota.JOB_BYTES + room, System::nanoTime, warnings::add);
    byte[] item = new byte[100_000];
    assertThatThrownBy(
            () -> {
              JournalQuota.IncrementalCheck one = small.room().new IncrementalCheck();
              JournalQuota.IncrementalCheck two = small.room().new IncrementalCheck();
              try (ItemsFile first = small.uploads().open(ID, "lab");
                  ItemsFile second = small.uploads().open(ID, "acme")) {
                while (true) {
                  one.add(item.length, 0);
                  first.add(item);
                  two.add(item.length, 0);
                  second.add(item);
                }
              }
            })
        .isInstanceOf(JobException.class)
        .hasMessageContaining("jobs.maxBytes");
    assertThat(small.room().incomingBytes()).isBetween(room - 100_000L, (long) room);
  }

  @Test
  void itemsThatChangedOnDiskAreNotRun() throws Exception {
    Journal journal = open();
    JournalEntry entry = sealed(journal, 40);
    Path file = directory.resolve("jobs/night-1");
    byte[] bytes = Files.readAllBytes(file);
    bytes[(int) entry.bytes() - 1] ^= 1;
    Files.write(file, bytes);
    assertThat(TestNode.items(journal, entry, 1)).hasSize(16);
    assertThatThrownBy(() -> journal.items(entry, 2))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("slice 2 of job night-1");
  }

  @Test
  void aCorruptJobIsReplacedByAPeersCopy() throws Exception {
    Journal journal = open();
    JournalEntry entry = sealed(journal, 40);
    ByteBuffer all = ByteBuffer.allocate((int) entry.bytes());
    journal.read(entry, all::put);
    assertThat(journal.needsFetch(ID)).isFalse();
    Path file = directory.resolve("jobs/night-1");
    byte[] bytes = Files.readAllBytes(file);
    bytes[5] ^= 1;
    Files.write(file, bytes);
    assertThatThrownBy(() -> journal.items(entry, 0)).isInstanceOf(IOException.class);
    assertThat(journal.needsFetch(ID)).isTrue();

    try (Journal.IncomingJob arrival = journal.receive(entry)) {
      arrival.add(all.flip());
      arrival.commit();
    }

    assertThat(journal.needsFetch(ID)).isFalse();
    assertThat(TestNode.items(journal, entry, 0)).hasSize(16).startsWith(item(0));
    assertThat(open().entries()).containsExactly(entry);
  }

  @Test
  void doesNotMistakeAnItemForAJobTrailer() throws Exception {
    int endBytes = JobFile.trailer(forged(new byte[1])).remaining();
    byte[] began = ByteBuffer.allocate(5).putInt(1 + endBytes).array();
    try (ItemsFile file = open().uploads().open(ID, "lab")) {
      file.add(
          ByteBuffer.allocate(1 + endBytes)
              .put((byte) 0)
              .put(JobFile.trailer(forged(began)))
              .array());
    }

    assertThat(open().entries()).isEmpty();
    assertThat(open().uploads().itemCount(ID, "lab")).isEqualTo(1);
  }

  /** Builds an entry that presents the bytes as a job. */
  private static JournalEntry forged(byte[] items) {
    return new JournalEntry(
        new Job(SPEC, 1, 7), List.of(new JournalEntry.Part(items.length, Digest.sha256(items))));
  }

  @Test
  void rejectsACorruptReplica() throws Exception {
    Journal journal = open();
    JournalEntry entry = sealed(journal, 40);
    ByteBuffer all = ByteBuffer.allocate((int) entry.bytes());
    journal.read(entry, all::put);
    byte[] bytes = all.array();
    Journal other =
        Journal.open(directory.resolve("other"), 1 << 30, System::nanoTime, warnings::add);
    bytes[5] ^= 1;
    try (Journal.IncomingJob arrival = other.receive(entry)) {
      arrival.add(ByteBuffer.wrap(bytes));
      assertThatThrownBy(arrival::commit).hasMessageContaining("slice 0");
    }
    assertThat(other.entries()).isEmpty();
    bytes[5] ^= 1;
    try (Journal.IncomingJob arrival = other.receive(entry)) {
      arrival.add(ByteBuffer.wrap(bytes));
      arrival.commit();
    }
    assertThat(TestNode.items(other, entry, 0).get(15)).isEqualTo(item(15));
  }

  @Test
  void enforcesTheSizeLimit() throws Exception {
    long one = JournalQuota.JOB_BYTES + 9 * JournalQuota.BLOCK_BYTES + 100;
    Journal small = Journal.open(directory, 2 * one, System::nanoTime, warnings::add);
    small.room().require(9, one);
    assertThatThrownBy(() -> small.room().require(9, one + 101))
        .isInstanceOf(JobException.class)
        .hasMessageContaining("jobs.maxBytes");
    JournalEntry entry = sealed(small, 9);
    small.room().require(9, 100);
    assertThatThrownBy(() -> small.room().require(9, one)).isInstanceOf(JobException.class);
    small.remove(entry.job().id());
    small.room().require(9, one);
    assertThat(directory.resolve("jobs/night-1")).doesNotExist();
  }

  @Test
  void anEmptyJobStillCountsAgainstTheSizeLimit() throws Exception {
    Journal small =
        Journal.open(directory, JournalQuota.JOB_BYTES, System::nanoTime, warnings::add);
    assertThatThrownBy(() -> small.room().require(1, 0))
        .isInstanceOf(JobException.class)
        .hasMessageContaining("use fewer, larger jobs");
  }
}
