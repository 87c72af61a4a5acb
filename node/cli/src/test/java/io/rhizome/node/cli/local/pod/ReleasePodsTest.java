// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

final class ReleasePodsTest {
  private static final InetAddress POD = InetAddress.getLoopbackAddress();

  @Test
  void findsAPodThatListensOnTheMeshPort() throws IOException {
    try (ServerSocket node = new ServerSocket(0, 1, POD)) {
      assertThat(podsAt(node.getLocalPort()).findRunningNode()).contains(POD.getHostAddress());
    }
  }

  @Test
  void ignoresAPodThatIsStillBeingPrepared() throws IOException {
    try (Socket reserved = new Socket()) {
      reserved.bind(new InetSocketAddress(POD, 0));
      assertThat(podsAt(reserved.getLocalPort()).findRunningNode()).isEmpty();
    }
  }

  private static ReleasePods podsAt(int port) {
    return new ReleasePods(new Endpoint(POD.getHostAddress(), port));
  }
}
