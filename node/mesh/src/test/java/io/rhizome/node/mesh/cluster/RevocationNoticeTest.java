// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class RevocationNoticeTest {
  private static final long NEVER = Long.MAX_VALUE;

  @TempDir Path data;
  private long nowNanos;
  private boolean retires;

  private RevocationNotice start(int key) throws IOException {
    byte[] id = new byte[NodeId.BYTES];
    Arrays.fill(id, (byte) key);
    return new RevocationNotice(
        StateDirectory.open(data), NodeId.of(id), () -> retires, () -> nowNanos);
  }

  private RevocationNotice reported() throws IOException {
    RevocationNotice notice = start(1);
    notice.onRevoked("node a was revoked: stolen");
    notice.reconcile(true, NEVER);
    return notice;
  }

  @Test
  void aReportOutlastsARestartButNotANewKey() throws IOException {
    assertThat(start(1).isReported()).isFalse();
    var _ = reported();

    List<String> heard = new ArrayList<>();
    start(1).whenReported(heard::add, Runnable::run);
    assertThat(heard).containsExactly("node a was revoked: stolen");
    assertThat(start(2).isReported()).isFalse();
  }

  @Test
  void aReportOutlastsTheDamageOfBothItsCopies() throws IOException {
    var _ = reported();
    try (Stream<Path> files = Files.list(data)) {
      for (Path file : files.toList()) {
        Files.write(file, new byte[40]);
      }
    }

    assertThat(start(1).isReported()).isTrue();
  }

  @Test
  void onlyALaterConfirmationByTheVotersRefutesAReport() throws IOException {
    RevocationNotice notice = reported();
    long delay = RevocationNotice.REFUTATION_DELAY_NANOS;
    nowNanos += 2 * delay;

    notice.reconcile(true, 2 * delay - 1);
    assertThat(start(1).isReported()).as("confirmed just after the report").isTrue();
    notice.reconcile(false, 0);
    assertThat(start(1).isReported()).as("revoked in its own policy").isTrue();
    notice.reconcile(true, 0);
    assertThat(start(1).isReported()).isFalse();
    assertThat(notice.problems()).extracting(Problem::remedy).containsExactly("restart it");
  }

  @Test
  void onlyARevocationThatTheNodeDoesNotExpectIsAnError() throws IOException {
    Logger logger = (Logger) LoggerFactory.getLogger(RevocationNotice.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    try {
      start(1).onRevoked("stolen");
      retires = true;
      start(2).onRevoked("left");
    } finally {
      logger.detachAppender(lines);
    }

    assertThat(lines.list)
        .filteredOn(line -> line.getLevel().isGreaterOrEqual(Level.WARN))
        .extracting(line -> line.getArgumentArray()[0])
        .containsExactly("stolen");
  }
}
