// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortProbeTest {
  @Test
  void aSilentPortIsNotKnownToBePlain() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThat(PortProbe.ask(new Endpoint("127.0.0.1", silent.getLocalPort()), 1)).isEmpty();
    }
  }

  @Test
  void aClosedPortOfAnotherMachineIsNotReportedAsPlain(@TempDir Path directory) throws IOException {
    Path authority = directory.resolve("ca.pem");
    Credentials credentials =
        new Credentials("secret", null, null, new KnownMesh(authority, null, null));
    // A socket that is bound but does not listen keeps its port closed.
    try (Socket closed = new Socket()) {
      closed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      // In capitals, localhost counts as the name of another machine.
      Endpoint endpoint = new Endpoint("LOCALHOST", closed.getLocalPort());
      assertThat(NodeAddress.isLoopback(endpoint.host())).isFalse();

      NodeInfo self =
          NodeInfo.newBuilder()
              .setApiAddress(endpoint.toString())
              .setNodeId(NodeId.of(new byte[NodeId.BYTES]).toString())
              .build();
      try (NodeClient client = new NodeClient(NodeAddress.of(endpoint), credentials)) {
        assertThat(client.address(self).transport()).isEqualTo(NodeAddress.Transport.TLS);
      }
    }
  }
}
