// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandLoopsTest {
  @Test
  void theThreadsOfAConnectionEndWithTheCommand() throws IOException {
    NodeAddress closed = closedPort();
    List<Thread> threads = new ArrayList<>();

    int status =
        CommandLoops.run(() -> {
          callInVain(closed);
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> thread.getName().startsWith("rhizome-command"))
              .forEach(threads::add);
          return 3;
        });

    assertThat(status).isEqualTo(3);
    assertThat(threads).isNotEmpty();
    Patience.await().until(() -> threads.stream().noneMatch(Thread::isAlive));
    callInVain(closed);
  }

  private static void callInVain(NodeAddress address) {
    try (NodeClient client = new NodeClient(address, Credentials.NONE)) {
      assertThatThrownBy(client::nodes).hasMessageContaining("is the node up?");
    }
  }

  private static NodeAddress closedPort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return NodeAddress.parse("plain://127.0.0.1:" + socket.getLocalPort());
    }
  }
}
