// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class CallerAccountTest {
  private static final long NODE = 998;

  @Test
  void tellsPeopleAndTheNodeFromRootAndOtherServices() {
    for (long user : new long[] {NODE, 1000, 60_100, 1_500_000_000}) {
      assertThat(CallerAccount.of(user, NODE)).as("uid %d", user).isEqualTo(CallerAccount.PERSON);
    }
    for (long user : new long[] {33, 999, 62_000, 65_534, SocketOwners.CLOSED}) {
      assertThat(CallerAccount.of(user, NODE)).as("uid %d", user).isEqualTo(CallerAccount.SERVICE);
    }
    assertThat(CallerAccount.of(0, NODE)).isEqualTo(CallerAccount.ROOT);
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux tells the owner of a socket")
  void findsTheOwnerOfAConnectionUntilItIsClosed() throws IOException {
    int own = (Integer) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      InetSocketAddress server = (InetSocketAddress) port.getLocalSocketAddress();
      InetSocketAddress client;
      try (Socket socket = new Socket(server.getAddress(), server.getPort())) {
        client = (InetSocketAddress) socket.getLocalSocketAddress();
        assertThat(SocketOwners.find(client, server)).hasValue(own);
        socket.shutdownOutput();
        assertThat(CallerAccount.of(client, server)).isEqualTo(CallerAccount.PERSON);
      }
      assertThat(CallerAccount.of(client, server)).isEqualTo(CallerAccount.SERVICE);
      assertThat(CallerAccount.of(server, server)).isEqualTo(CallerAccount.UNKNOWN);
    }
  }
}
