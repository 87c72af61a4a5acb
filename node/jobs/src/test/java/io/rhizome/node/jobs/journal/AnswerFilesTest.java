// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.jobs.JobId;
import io.rhizome.store.Digest;
import io.rhizome.store.DiskReserve;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AnswerFilesTest {
  private static final JobId ONE = new JobId("night-1");
  private static final JobId TWO = new JobId("night-2");
  private static final byte[] ANSWER = "seven".getBytes(StandardCharsets.UTF_8);
  private static final Digest DIGEST = Digest.sha256(ANSWER);

  @TempDir Path directory;
  private AnswerFiles answers;

  @BeforeEach
  void open() throws IOException {
    answers = new AnswerFiles(directory, 1_000, DiskReserve.of(directory));
  }

  @Test
  void returnsAStoredResponseUnlessItIsCorrupt() throws Exception {
    answers.keep(ONE, DIGEST, ANSWER);
    assertThat(answers.find(ONE, DIGEST)).hasValueSatisfying(a -> assertThat(a).isEqualTo(ANSWER));
    assertThat(answers.find(TWO, DIGEST)).isEmpty();
    Files.write(directory.resolve("night-1/" + DIGEST), new byte[5]);
    assertThat(answers.find(ONE, DIGEST)).isEmpty();
  }

  @Test
  void rejectsWritesOverTheSizeLimitUntilAJobIsRemoved() throws Exception {
    byte[] third = "nine!".getBytes(StandardCharsets.UTF_8);
    Digest digest = Digest.sha256(third);
    answers.keep(ONE, DIGEST, ANSWER);
    answers.keep(TWO, DIGEST, ANSWER);
    AnswerFiles small = new AnswerFiles(directory, 2L * ANSWER.length, DiskReserve.of(directory));
    small.keep(TWO, DIGEST, ANSWER);

    assertThatThrownBy(() -> small.keep(TWO, digest, third))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("jobs.maxBytes");
    small.remove(ONE);
    small.keep(TWO, digest, third);

    assertThat(small.find(TWO, digest)).isPresent();
  }

  @Test
  void listsOnlyTheResponsesOfTheRequestedJobs() throws Exception {
    answers.keep(ONE, DIGEST, ANSWER);
    answers.keep(TWO, DIGEST, ANSWER);
    Files.write(directory.resolve("night-1/." + DIGEST + ".tmp"), ANSWER);
    List<String> listed = new ArrayList<>();
    answers.list(
        List.of(ONE, new JobId("night-3")), (job, digest) -> listed.add(job + "/" + digest));
    assertThat(listed).containsExactly("night-1/" + DIGEST);
  }

  @Test
  void deletesOnlyOldResponsesOfUnknownJobs() throws Exception {
    answers.keep(ONE, DIGEST, ANSWER);
    answers.keep(TWO, DIGEST, ANSWER);
    answers.clear(Set.of(ONE), 1_000);
    assertThat(answers.has(TWO, DIGEST)).isTrue();
    answers.clear(Set.of(ONE), Long.MAX_VALUE);
    assertThat(answers.has(ONE, DIGEST)).isTrue();
    assertThat(answers.has(TWO, DIGEST)).isFalse();
  }

  @Test
  void toleratesConcurrentWritesOfTheSameResponse() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      for (int i = 0; i < 50; i++) {
        JobId job = new JobId("job-" + i);
        List<Future<?>> all = new ArrayList<>();
        for (int j = 0; j < 4; j++) {
          all.add(
              threads.submit(() -> {
                answers.keep(job, DIGEST, ANSWER);
                return answers.find(job, DIGEST).orElseThrow();
              }));
        }
        for (Future<?> each : all) {
          assertThat(each.get()).isEqualTo(ANSWER);
        }
      }
    } finally {
      threads.shutdownNow();
    }
  }
}
