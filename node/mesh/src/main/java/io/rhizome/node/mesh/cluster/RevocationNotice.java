// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.cluster;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import io.rhizome.store.state.UnreadableStateException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Remembers that policy or an enrolled node has reported this node's key as revoked. A revoked node
 * gets no further policy, so the report is kept in a file. The report of one node may be false: it
 * is refuted if the voters still confirm this node's policy afterwards. Thread-safe.
 */
public final class RevocationNotice {
  private static final Logger log = LoggerFactory.getLogger(RevocationNotice.class);

  /** A confirmation that was on its way at the time of the report refutes nothing. */
  static final long REFUTATION_DELAY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final StateFormat<String> FORMAT = StateFormat.guarded(StateFormat.Codec.TEXT);

  private final StateFile<String> file;
  private final BooleanSupplier expected;
  private final LongSupplier nanoTime;
  private final CompletableFuture<Report> report = new CompletableFuture<>();
  private volatile boolean refuted;
  private boolean saved;

  private record Report(String text, long nanos) {}

  /**
   * Reads the report of an earlier run with the same key.
   *
   * @param expected true while the node is being retired or leaves, which ends with a revocation
   */
  public RevocationNotice(
      StateDirectory state, NodeId self, BooleanSupplier expected, LongSupplier nanoTime) {
    this.expected = expected;
    this.file = state.file(fileName(self), FORMAT);
    this.nanoTime = nanoTime;
    // The file's existence is the report, whatever has become of its text.
    String withoutText = "node " + self.shortName() + " was revoked";
    try {
      file.read().ifPresent(text -> onRevoked(text.isBlank() ? withoutText : text));
    } catch (UnreadableStateException e) {
      onRevoked(withoutText);
    }
  }

  /** Returns whether the node of a directory has saved a report. Any process may ask. */
  public static boolean isSavedIn(Path data, NodeId node) {
    return Files.exists(data.resolve(fileName(node)));
  }

  private static String fileName(NodeId node) {
    return "revoked-" + node.shortName();
  }

  /** Takes a report. Only the first counts. Does not block. */
  public void onRevoked(String text) {
    if (report.complete(new Report(text, nanoTime.getAsLong()))) {
      log.atLevel(expected.getAsBoolean() ? Level.INFO : Level.ERROR)
          .log("{}; this node stops all work for the mesh", text);
    }
  }

  /** True from the first report until the process ends, because stopped work does not restart. */
  public boolean isReported() {
    return report.isDone();
  }

  /** Runs an action on these threads once there is a report, with the report's text. */
  public void whenReported(Consumer<String> action, Executor threads) {
    var _ =
        report
            .thenAcceptAsync(first -> action.accept(first.text()), threads)
            .exceptionally(failure -> {
              log.error("a revoked node could not stop all its work", failure);
              return null;
            });
  }

  /**
   * Saves the report, or deletes it if it is refuted. Blocks. Call it every few seconds.
   *
   * @param enrolled true if the node's own policy enrolls it
   * @param policyAgeNanos the time since voters last confirmed that policy
   */
  public synchronized void reconcile(boolean enrolled, long policyAgeNanos) {
    if (!report.isDone()) {
      return;
    }
    Report first = report.join();
    long sinceReportNanos = nanoTime.getAsLong() - first.nanos();
    refuted = enrolled && policyAgeNanos < sinceReportNanos - REFUTATION_DELAY_NANOS;
    try {
      if (refuted) {
        file.delete();
        saved = false;
      } else if (!saved) {
        file.writeEventually(first.text());
        saved = true;
      }
    } catch (IOException e) {
      log.warn("cannot update {}: {}", file, e.toString());
    }
  }

  /** The notice, for the node's status; empty if there is none. */
  public List<Problem> problems() {
    if (!report.isDone()) {
      return List.of();
    }
    return List.of(
        refuted
            ? ProblemKind.NODE_REVOKED.ofThisNode(
                "this node has stopped its work, because another called it revoked; the voters still list it as enrolled",
                "restart it")
            : ProblemKind.NODE_REVOKED.ofThisNode(
                report.join().text(),
                "to use its machine again, join with a token in a new directory"));
  }
}
