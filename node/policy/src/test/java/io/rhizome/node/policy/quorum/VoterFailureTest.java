// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import java.io.IOException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class VoterFailureTest {
  @Test
  void aVoteThatWasNotGivenIsNoErrorButAFailedDiskIs() {
    Logger log = (Logger) LoggerFactory.getLogger(VoterFailure.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    try {
      new VoterFailure().fail(new CompletionException(new VoterFailure.NoVoteException(40)));
      new VoterFailure().fail(new IOException("disk of this test"));

      assertThat(lines.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .contains("this node's policy stops: disk of this test")
          .noneMatch(line -> line.contains("no vote"));
    } finally {
      log.detachAppender(lines);
    }
  }
}
