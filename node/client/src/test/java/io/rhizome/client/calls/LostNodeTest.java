// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LostNodeTest {
  /** An empty SETTINGS frame, with which a server of HTTP/2 begins. */
  private static final byte[] SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};

  @Test
  void aNodeThatDiesDuringACallMayHaveStopped() throws IOException {
    try (ServerSocket port = new ServerSocket(0, 2, InetAddress.getLoopbackAddress())) {
      // The first connection is the probe for TLS.
      CompletableFuture<Void> node =
          CompletableFuture.runAsync(() -> greetAndDie(port)).thenRun(() -> greetAndDie(port));
      NodeAddress address = NodeAddress.parse("127.0.0.1:" + port.getLocalPort());
      Credentials none = new Credentials("", null, null, new KnownMesh(null, null, null));

      try (NodeClient client = new NodeClient(address, none)) {
        assertThatThrownBy(client::nodes)
            .hasMessageContaining("the node may have stopped")
            .hasMessageNotContaining("TLS");
      }
      node.join();
    }
  }

  private static void greetAndDie(ServerSocket port) {
    try (Socket connection = port.accept()) {
      connection.getOutputStream().write(SETTINGS);
      // The probe ends first. A client sends this much only with its call.
      var _ = connection.getInputStream().readNBytes(128);
    } catch (IOException reset) {
      // The probe has left the frame unread.
    }
  }

  @Test
  void aFailureDoesNotListNettysHandlers() {
    String handlers = "[ConnectionTimeouts#0, LinkMeter#0, DefaultChannelPipeline$TailContext#0]";
    for (String tail : new String[] {"\nChannel Pipeline: " + handlers, " for " + handlers}) {
      Status status = Status.UNAVAILABLE.withDescription("channel closed" + tail);
      assertThat(Causes.withoutInternals(status).getDescription()).isEqualTo("channel closed");
    }
    Status own = Status.INVALID_ARGUMENT.withDescription("no room for [1, 2]");
    assertThat(Causes.withoutInternals(own).getDescription()).isEqualTo(own.getDescription());
  }
}
