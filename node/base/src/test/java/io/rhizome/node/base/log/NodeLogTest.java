// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.keys.DiskSeal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeLogTest {
  @TempDir Path data;

  private NodeLog start(DiskSeal seal, Executor threads) {
    NodeLog log =
        new NodeLog(InstantSource.fixed(Instant.EPOCH), "1", new CrashFile(data.resolve("crash")));
    log.keepIn(new LogFiles(data, seal), threads);
    return log;
  }

  private NodeLog start() {
    return start(DiskSeal.NONE, Runnable::run);
  }

  private static void say(NodeLog log, String text) {
    log.add(List.of(LogLine.of(Instant.EPOCH, "INFO", "Test", text)));
  }

  private static String earlier(NodeLog log) {
    return String.join("\n", log.earlier());
  }

  private Path file() {
    return data.resolve("log/node.log");
  }

  @Test
  void showsHowEachRunOfACrashLoopEnded() {
    try (NodeLog first = start()) {
      say(first, "first");
    }
    say(start(), "second");
    say(start(), "third");

    assertThat(earlier(start()))
        .containsSubsequence("first", "has stopped", "second", "abruptly", "third", "abruptly")
        .doesNotContainPattern("has stopped\n.*abruptly");
  }

  @Test
  void takesOnlyTheCauseFromAFreshCrashFile() throws IOException {
    say(start(), "last words");
    Path crash =
        Files.writeString(
            data.resolve("crash"),
            "#\n#  SIGSEGV (0xb) at pc=0x1\n# Problematic frame:\n# C  [libonnx.so+0x1]\n\nKEY=hunter2\n");

    NodeLog next = start();

    assertThat(next.crashCause()).containsExactly("SIGSEGV (0xb) at pc=0x1", "C  [libonnx.so+0x1]");
    assertThat(earlier(next))
        .containsSubsequence("last words", "crash of the JVM", "SIGSEGV", "libonnx.so")
        .doesNotContain("hunter2");

    Files.setLastModifiedTime(crash, FileTime.fromMillis(1_000));
    NodeLog later = start();
    assertThat(later.earlier()).last().asString().contains("abruptly");
    assertThat(later.crashCause()).isEmpty();
  }

  @Test
  void boundsItsFilesAndItsMemory() throws IOException {
    NodeLog log = start();
    for (int i = 0; i < 1_500; i++) {
      say(log, i + " " + "x".repeat(5_000));
    }

    assertThat(data.resolve("log").toFile().listFiles())
        .hasSize(2)
        .allMatch(file -> file.length() <= LogFiles.MAX_FILE_BYTES);
    List<String> kept = log.after(0).lines();
    assertThat(kept.get(0)).contains("lines are left out");
    assertThat(String.join("", kept).length()).isLessThan(RecentLines.MAX_CHARS + 100);
    assertThat(earlier(start())).containsSubsequence("Test: 1498 ", "Test: 1499 ");
  }

  @Test
  void goesOnWhileTheDiskRefusesWritesAndCatchesUpLater() throws IOException {
    Path obstacle = Files.createDirectories(file());
    NodeLog log = start();
    say(log, "refused");
    assertThat(log.after(0).lines()).last().asString().endsWith("refused");

    Files.delete(obstacle);
    say(log, "accepted");

    assertThat(file()).content().containsSubsequence("starts", "refused", "accepted");
  }

  @Test
  void leavesTheDiskToAnotherThreadAndAsksForItOnce() {
    List<Runnable> tasks = new ArrayList<>();
    NodeLog log = start(DiskSeal.NONE, tasks::add);
    assertThat(tasks).isEmpty();

    say(log, "one");
    say(log, "two");

    assertThat(file()).content().doesNotContain("one");
    assertThat(tasks).hasSize(1);
    tasks.get(0).run();
    assertThat(file()).content().contains("one", "two");
  }

  @Test
  void writesAgainAfterTheSystemRefusedAThread() {
    AtomicBoolean refuse = new AtomicBoolean(true);
    NodeLog log =
        start(
            DiskSeal.NONE,
            task -> {
              if (refuse.getAndSet(false)) {
                throw new OutOfMemoryError("unable to create native thread");
              }
              task.run();
            });

    say(log, "one");
    say(log, "two");

    assertThat(file()).content().containsSubsequence("one", "two");
  }

  @Test
  void deletesOnlyItsOwnFiles() throws IOException {
    say(start(), "plain");
    Path foreign = Files.writeString(file().resolveSibling("notes.txt"), "mine");

    new LogFiles(data, DiskSeal.NONE).delete();

    assertThat(file()).doesNotExist();
    assertThat(foreign).hasContent("mine");
  }

  @Test
  void sealsEachLineAndSkipsOneThatWasCut() throws IOException {
    DiskSeal seal = DiskSeal.load(Files.writeString(data.resolve("key"), "k".repeat(32)));
    say(start(seal, Runnable::run), "engine at home");
    Files.writeString(file(), Files.readString(file()).substring(0, 60), StandardOpenOption.APPEND);
    say(start(seal, Runnable::run), "next run");

    assertThat(file()).content().doesNotContain(" ");
    assertThat(earlier(start(seal, Runnable::run))).containsSubsequence("at home", "next run");
    assertThat(new LogFiles(data, DiskSeal.NONE).readEnd()).isEmpty();
  }

  @Test
  void hidesTheValuesOfCutAndDamagedLines() {
    String cut = LogLine.of(Instant.EPOCH, "INFO", "A", "got " + LogLine.mark("»p".repeat(5_000)));

    assertThat(LogLine.withoutValues(cut)).hasValue("1970-01-01T00:00:00.000Z INFO A: got {}");
    assertThat(LogLine.withoutValues("rest of a prompt")).isEmpty();
    assertThat(LogLine.withoutValues("    rest of a prompt» ends")).isEmpty();
    assertThat(LogLine.withoutValues("    at \0\0rest of a prompt")).isEmpty();
  }
}
