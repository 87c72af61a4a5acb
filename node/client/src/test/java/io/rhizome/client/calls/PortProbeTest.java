// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class PortProbeTest {
  @Test
  void aSilentPortIsNotKnownToBePlain() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThat(PortProbe.ask(new Endpoint("127.0.0.1", silent.getLocalPort()), 1)).isEmpty();
    }
  }
}
