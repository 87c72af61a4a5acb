// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Connects two HTTP/2 ends in memory, of which the server is watched. */
final class ConnectionTimeoutsTest {
  private final EmbeddedChannel server = http2(true);
  private final EmbeddedChannel client = http2(false);

  ConnectionTimeoutsTest() {
    server.freezeTime();
    ConnectionTimeouts.install(server, () -> LinkProfile.UNKNOWN);
  }

  private static EmbeddedChannel http2(boolean server) {
    return new EmbeddedChannel(
        new Http2ConnectionHandlerBuilder()
            .server(server)
            .frameListener(new Http2FrameAdapter())
            .build());
  }

  private static void carry(EmbeddedChannel from, EmbeddedChannel to) {
    from.flush();
    for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
      to.writeInbound(bytes);
    }
  }

  private void run(int seconds, boolean connected) {
    for (int i = 0; i < seconds; i++) {
      if (connected) {
        carry(server, client);
        carry(client, server);
      }
      server.advanceTimeBy(1, TimeUnit.SECONDS);
      server.runScheduledPendingTasks();
    }
  }

  @Test
  void aLongQueueRaisesTheLimitOfThePauseBeforeARetransmission() {
    assertThat(LinuxTcp.pauseLimitSeconds(LinkProfile.UNKNOWN)).isEqualTo(8);
    assertThat(
            LinuxTcp.pauseLimitSeconds(new LinkProfile(false, true, TimeUnit.SECONDS.toNanos(19))))
        .isEqualTo(38);
  }

  @Test
  void sleepsUntilItsNextPingWhileNobodyWaits() {
    run(3, true);

    assertThat(server.runScheduledPendingTasks()).isGreaterThan(TimeUnit.SECONDS.toNanos(5));
  }

  @Test
  void keepsAnIdleConnectionWhosePeerAnswersAndClosesItOnceItIsSilent() {
    run(600, true);
    assertThat(server.isOpen()).isTrue();

    run(17, false);
    assertThat(server.isOpen()).isFalse();
  }
}
