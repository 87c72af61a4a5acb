// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.rhizome.it.Directories;
import io.rhizome.it.NodeProcess;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Checks recovery from a crash of all nodes, a torn log tail and a wiped disk. */
final class RestartPart {
  private static final int WRITERS = 4;
  private static final int SETTLED_WRITES = 40;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final int TORN_BYTES = 8;

  private RestartPart() {}

  /**
   * Repeatedly kills and restarts all nodes during writes.
   *
   * @return the seconds from each kill to the next acknowledged write
   */
  static double[] restartAll(PolicyMesh mesh, int times) throws IOException, InterruptedException {
    double[] seconds = new double[times];
    try (Writers writers = new Writers(mesh, WRITERS, PAUSE_NANOS)) {
      for (int i = 0; i < times; i++) {
        writers.awaitMore(SETTLED_WRITES);
        mesh.kill(mesh.all());
        long from = System.nanoTime();
        mesh.start(mesh.all());
        writers.awaitMore(1);
        seconds[i] = (System.nanoTime() - from) / 1e9;
        System.out.printf("  restart %d of all: writes resumed after %.1f s%n", i + 1, seconds[i]);
      }
      writers.awaitMore(SETTLED_WRITES);
    }
    return seconds;
  }

  /**
   * Kills all nodes and corrupts the last bytes of the leader's Raft log, like a torn write. Then
   * restarts the nodes and writes again. The acknowledged record must survive on the other voters.
   *
   * @return true if the node logged the torn write
   */
  static boolean tornTail(PolicyMesh mesh) throws IOException, InterruptedException {
    int torn = mesh.leader();
    mesh.kill(mesh.all());
    tear(newestSegment(mesh.node(torn).directory().resolve("policy/raft")));
    String before = log(mesh.node(torn));
    mesh.start(mesh.all());
    write(mesh);
    mesh.awaitVoters();
    String logged = log(mesh.node(torn)).substring(before.length());
    // A node that had recorded the entry as committed gives up its whole log.
    return logged.contains("dropping an incomplete policy log entry")
        || logged.contains("the log of this node's policy is damaged: it ends at entry");
  }

  /**
   * Kills a voter, deletes its policy data and restarts it during writes. Waits until the node is a
   * voter again or has been replaced.
   *
   * @return true if the node logged the data loss
   */
  static boolean wiped(PolicyMesh mesh) throws IOException, InterruptedException {
    int wiped = mesh.voters();
    String before = log(mesh.node(wiped));
    try (Writers writers = new Writers(mesh, WRITERS, PAUSE_NANOS)) {
      writers.awaitMore(SETTLED_WRITES);
      mesh.node(wiped).kill();
      Directories.delete(mesh.node(wiped).directory().resolve("policy"));
      mesh.start(List.of(wiped));
      writers.awaitMore(SETTLED_WRITES);
      mesh.awaitVersion(wiped, mesh.acks().newest());
      mesh.awaitVoters();
    }
    return log(mesh.node(wiped)).substring(before.length()).contains("has lost its disk");
  }

  private static void write(PolicyMesh mesh) {
    try (Writers writers = new Writers(mesh, WRITERS, PAUSE_NANOS)) {
      writers.awaitMore(SETTLED_WRITES);
    }
  }

  private static String log(NodeProcess node) throws IOException {
    return Files.readString(node.log());
  }

  private static Path newestSegment(Path log) throws IOException {
    try (Stream<Path> files = Files.list(log)) {
      return files
          .filter(file -> file.getFileName().toString().matches("policy-\\d+\\.log"))
          .max(Comparator.comparingLong(RestartPart::number))
          .orElseThrow(() -> new IllegalStateException("no log in " + log));
    }
  }

  private static long number(Path segment) {
    return Long.parseLong(segment.getFileName().toString().replaceAll("\\D", ""));
  }

  private static void tear(Path segment) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
      byte[] all = new byte[Math.toIntExact(file.length())];
      file.readFully(all);
      int end = all.length;
      while (end > 0 && all[end - 1] == 0) {
        end--;
      }
      file.seek(end - TORN_BYTES);
      file.write(new byte[TORN_BYTES]);
    }
  }
}
