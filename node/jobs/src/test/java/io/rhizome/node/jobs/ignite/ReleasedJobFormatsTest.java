// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.DailyWindow;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceResults;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.Usage;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.store.Digest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Pins the bytes that commit b2f5de6 stored and sent: they are read for ever, and written as long
 * as nodes of that release may be in the site. Ignite keeps the names of these classes on disk.
 */
final class ReleasedJobFormatsTest {
  private static final SliceState CLAIMED = new SliceState(SliceState.Phase.CLAIMED, "n1", 7, 2, 0);
  private static final List<ItemResult> RESULTS =
      List.of(
          new ItemResult(4, ItemResult.Kind.ANSWER, new byte[] {1, 2}), ItemResult.error(5, "no"));
  private static final Job JOB =
      new Job(
          new JobSpec(
              new JobId("june"),
              "lab",
              "digits",
              2,
              3,
              Duration.ofDays(7),
              new JobSource("alps", "south"),
              new JobPlacement(
                  JobPlacement.Objective.COST,
                  Optional.of(DailyWindow.parse("22:00-06:00 Europe/Rome")),
                  true)),
          20,
          1_766_000_000_000L);

  private static String text(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  private static byte[] bytes(String text) {
    return Base64.getDecoder().decode(text);
  }

  private static void assertSerialForm(Object now, String released) throws Exception {
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(written)) {
      out.writeObject(now);
    }
    assertThat(text(written.toByteArray())).isEqualTo(released);
    try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(bytes(released)))) {
      assertThat(in.readObject()).hasSameClassAs(now);
    }
  }

  @Test
  void classesThatIgniteStoresByNameKeepTheirForm() throws Exception {
    assertSerialForm(
        new Majority(),
        "rO0ABXNyACRpby5yaGl6b21lLm5vZGUuam9icy5pZ25pdGUuTWFqb3JpdHkAAAAAAAAAAQIAAHhw");
    assertSerialForm(
        new Cancellation(true),
        "rO0ABXNyAChpby5yaGl6b21lLm5vZGUuam9icy5pZ25pdGUuQ2FuY2VsbGF0aW9uAAAAAAAAAAECAAFaAAljYW5jZWxsZWR4cAE=");
    assertSerialForm(
        new StateChange(SliceChange.finish(CLAIMED, 3)),
        "rO0ABXNyACdpby5yaGl6b21lLm5vZGUuam9icy5pZ25pdGUuU3RhdGVDaGFuZ2UAAAAAAAAAAQIAAVsABmNoYW5nZXQAAltCeHB1cgACW0Ks8xf4BghU4AIAAHhwAAAADwMAAAAAAAAABwAAAANuMQ==");
    assertSerialForm(
        ResultsChange.add(RESULTS),
        "rO0ABXNyAClpby5yaGl6b21lLm5vZGUuam9icy5pZ25pdGUuUmVzdWx0c0NoYW5nZQAAAAAAAAABAgABWwAFYWRkZWR0AAJbQnhwdXIAAltCrPMX+AYIVOACAAB4cAAAABcBAAAABAAAAAACAQIAAAAFAQAAAAJubw==");
    assertSerialForm(
        ResultsChange.dropFailed(),
        "rO0ABXNyAClpby5yaGl6b21lLm5vZGUuam9icy5pZ25pdGUuUmVzdWx0c0NoYW5nZQAAAAAAAAABAgABWwAFYWRkZWR0AAJbQnhwcA==");
  }

  @Test
  void aJobInTheStoreIsReadAndWrittenAsBefore() {
    String released =
        "AgEAAAAAAARqdW5lAANsYWIABmRpZ2l0cwAAAAAAAAACAwAAAAAACTqAAARhbHBzAAVzb3V0aAEAFzIyOjAwLTA2OjAwIEV1cm9wZS9Sb21lAQAAABQAAAGbLc18AA==";
    JobStore.Entry entry = JobStore.Entry.of(JOB).cancelled(true);
    assertThat(JobCodec.decode(bytes(released))).isEqualTo(entry);
    assertThat(text(JobCodec.encode(entry))).isEqualTo(released);
  }

  @Test
  void aTimeToFinishByIsStoredAsAnObjectiveThatEarlierReleasesDoNotKnow() {
    JobPlacement timed =
        new JobPlacement(
            JobPlacement.Objective.COST,
            Optional.empty(),
            false,
            Optional.of(Instant.ofEpochMilli(7)));
    JobSpec spec =
        new JobSpec(new JobId("a"), "", "m", 0, 0, Duration.ofDays(1), JobSource.UNKNOWN, timed);
    JobStore.Entry entry = JobStore.Entry.of(new Job(spec, 1, 0));

    assertThat(JobCodec.decode(JobCodec.encode(entry))).isEqualTo(entry);
    assertThat(JobCodec.encode(entry)).containsSequence(0x41, 0, 0, 0, 0, 0, 0, 0, 7);
  }

  @Test
  void aJobInBlocksIsStoredWithAnObjectiveThatEarlierReleasesDoNotKnow() {
    JobSpec spec = new JobSpec(new JobId("a"), "", "m", 0, 0, Duration.ofDays(1));
    JobStore.Entry entry = JobStore.Entry.of(new Job(spec, 2_000_000, 7, 256));

    assertThat(JobCodec.decode(JobCodec.encode(entry))).isEqualTo(entry);
    assertThat(text(JobCodec.encode(entry)))
        .isEqualTo("AgAAAAAAAAFhAAAAAW0AAAAAAAAAAAAAAAAAAAFRgAAAAAAgAAAAAB6EgAAAAAAAAAAHAAABAA==");
    assertThat(entry.job().sliceItems()).isEqualTo(7 * 256);
  }

  @Test
  void aBillBelongsToOneSubmissionOfAnId() {
    Bill bill = Bill.NONE.plus("a, b\n", new Usage(1, 2, 3, 4, 5, 6.5, 7e-9, 8));

    assertThat(Bill.decode(JOB, bill.encode(JOB))).isEqualTo(bill);
    assertThat(Bill.decode(new Job(JOB.spec(), 20, 1), bill.encode(JOB))).isEqualTo(Bill.NONE);
  }

  @Test
  void aJobInAJournalIsReadAndWrittenAsBefore() {
    String released =
        "AgAEanVuZQADbGFiAAZkaWdpdHMAAAAAAAAAAgMAAAAAAAk6gAAEYWxwcwAFc291dGgBABcyMjowMC0wNjowMCBFdXJvcGUvUm9tZQEAAAAUAAABmy3NfAAAAAAAAAAAZEv1Ei80RVTFO94uu4zSt+PRYArWMcOFpdfM4jx3hUWaAAAAAAAAAILbwbTJAP/kjVdbXaXGOAQBJfZdsP4+JElLduqYZFfZhg==";
    JournalEntry entry =
        new JournalEntry(
            JOB,
            List.of(
                new JournalEntry.Part(100, Digest.sha256(new byte[] {1})),
                new JournalEntry.Part(130, Digest.sha256(new byte[] {2}))));
    assertThat(JournalEntry.decode(bytes(released))).isEqualTo(entry);
    assertThat(text(entry.encode())).isEqualTo(released);
  }

  @Test
  void aSlicesStateAndResultsAreReadAndWrittenAsBefore() {
    assertThat(SliceState.decode(bytes("AQEAAAAAAAAABwAAAAIAAAAAbjE="))).isEqualTo(CLAIMED);
    assertThat(text(CLAIMED.encode())).isEqualTo("AQEAAAAAAAAABwAAAAIAAAAAbjE=");
    String released = "AQAAAAQAAAAAAgECAAAABQEAAAACbm8=";
    assertThat(SliceResults.decode(bytes(released))).isEqualTo(RESULTS);
    assertThat(text(SliceResults.encode(RESULTS))).isEqualTo(released);
  }

  /** Stored entries, states and results go by slices: another size needs another format. */
  @ParameterizedTest
  @CsvSource({
    "1, 16, 1",
    "599, 16, 38",
    "600, 6, 100",
    "6999, 6, 1167",
    "7000, 7, 1000",
    "12345, 12, 1029",
    "16000, 16, 1000",
    "1000000, 16, 62500"
  })
  void aJobHasTheSlicesThatItHadBefore(int items, int each, int slices) {
    Job job = new Job(JOB.spec(), items, 0);
    assertThat(job.sliceItems()).isEqualTo(each);
    assertThat(job.slices()).isEqualTo(slices);
  }
}
