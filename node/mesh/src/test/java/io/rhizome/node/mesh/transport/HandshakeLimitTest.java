// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class HandshakeLimitTest {
  private final HandshakeLimit handshakes = new HandshakeLimit();

  @Test
  void limitsHandshakesPerAddress() throws Exception {
    InetAddress busy = address(1);
    int begun = 0;
    while (handshakes.begin(busy)) {
      begun++;
    }

    assertThat(begun).isEqualTo(128);
    assertThat(handshakes.begin(address(2))).isTrue();
    handshakes.end(busy);
    assertThat(handshakes.begin(busy)).isTrue();
  }

  @Test
  void limitsHandshakesInTotal() throws Exception {
    int begun = 0;
    for (int i = 0; i < 250; i++) {
      for (int j = 0; j < 100; j++) {
        begun += handshakes.begin(address(i)) ? 1 : 0;
      }
    }

    assertThat(begun).isEqualTo(512);
  }

  private static InetAddress address(int last) throws Exception {
    return InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) last});
  }
}
