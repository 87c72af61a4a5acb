// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.store.Digest;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The results of {@link RuntimeTrial}s, in one small file each. A file that is lost or damaged only
 * causes another trial. Blocks.
 *
 * @param wallMillis the time of day
 */
record RuntimeVerdicts(Path directory, LongSupplier wallMillis) {
  /** A busy machine or a power cut may have decided these outcomes, so they are tried again. */
  static final long RETRY_MILLIS = TimeUnit.DAYS.toMillis(7);

  private static final int MAX_FILES = 1_024;
  private static final String SUFFIX = ".verdict";

  enum Outcome {
    /** The trial has begun. If a later start finds this, the process ended during the trial. */
    BEGUN,
    /** The process crashed in the second runtime's code, and this model may have caused it. */
    CRASHED,
    SLOWER,
    /** The second runtime fails, or gives other answers. */
    WRONG,
    FP32,
    BF16
  }

  /** An outcome, and its reason in one line for the operator. */
  record Verdict(Outcome outcome, String reason) {
    boolean choosesSecond() {
      return outcome == Outcome.FP32 || outcome == Outcome.BF16;
    }
  }

  Optional<Verdict> read(Digest key) {
    return read(fileOf(key));
  }

  private Optional<Verdict> read(Path file) {
    try {
      List<String> lines = Files.readAllLines(file);
      Outcome outcome = Outcome.valueOf(lines.get(0));
      boolean expires = Set.of(Outcome.BEGUN, Outcome.CRASHED, Outcome.SLOWER).contains(outcome);
      long age = Math.abs(wallMillis.getAsLong() - Long.parseLong(lines.get(1)));
      return expires && age > RETRY_MILLIS
          ? Optional.empty()
          : Optional.of(new Verdict(outcome, lines.get(2)));
    } catch (IOException | RuntimeException absentOrDamaged) {
      return Optional.empty();
    }
  }

  /** Returns when the verdict is on disk. */
  void write(Digest key, Verdict verdict) throws IOException {
    Files.createDirectories(directory);
    write(fileOf(key), verdict);
    for (Path old :
        files().stream()
            .filter(file -> !file.equals(fileOf(key)))
            .sorted(Comparator.comparingLong(file -> -file.toFile().lastModified()))
            .skip(MAX_FILES - 1)
            .toList()) {
      Files.deleteIfExists(old);
    }
  }

  /** Replaces the verdicts that pass a test, and returns whether there was one. */
  boolean replace(Predicate<Verdict> test, Verdict verdict) throws IOException {
    List<Path> matching =
        files().stream().filter(file -> read(file).filter(test).isPresent()).toList();
    for (Path file : matching) {
      write(file, verdict);
    }
    return !matching.isEmpty();
  }

  private void write(Path file, Verdict verdict) throws IOException {
    String text =
        "%s\n%d\n%s\n".formatted(verdict.outcome(), wallMillis.getAsLong(), verdict.reason());
    DurableFiles.replace(file, text.getBytes(StandardCharsets.UTF_8));
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(SUFFIX)).toList();
    }
  }

  void delete(Digest key) throws IOException {
    Files.deleteIfExists(fileOf(key));
  }

  private Path fileOf(Digest key) {
    return directory.resolve(key.shortName() + SUFFIX);
  }
}
