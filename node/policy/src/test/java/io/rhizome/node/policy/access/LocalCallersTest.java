// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;

class LocalCallersTest {
  private static final InetSocketAddress LOOPBACK = address("127.0.0.1");
  private static final InetSocketAddress CONTAINER = address("172.17.0.2");
  private static final InetSocketAddress LAN = address("192.168.1.7");

  private static InetSocketAddress address(String host) {
    return new InetSocketAddress(NetUtil.createInetAddressFromIpAddressString(host), 1);
  }

  private static LocalCallers callers(boolean trustsProxies, CallerAccount account) {
    return new LocalCallers(
        CONTAINER.getAddress()::equals, trustsProxies, (client, server) -> account);
  }

  @Test
  void asksTheClientsOfAProxyOnLoopbackOrInAContainerForKeys() throws AccessException {
    LocalCallers callers = callers(false, CallerAccount.PERSON);
    for (InetSocketAddress local : List.of(LOOPBACK, CONTAINER)) {
      callers.checkKeyless(local);
      assertThat(callers.includes(local)).isTrue();
      assertThat(callers.includes(new ProxiedAddress(local))).isFalse();
      assertThatThrownBy(() -> callers.checkKeyless(new ProxiedAddress(local)))
          .hasMessageStartingWith("a call through a proxy needs an API key");
    }
    assertThat(callers.includes(LAN)).isFalse();
  }

  @Test
  void takesOnlyASystemServiceOnLoopbackForAProxy() {
    LocalCallers callers = callers(false, CallerAccount.SERVICE);
    assertThatThrownBy(() -> callers.checkKeyless(callers.sourceOf(LOOPBACK, LOOPBACK)))
        .hasMessageContainingAll(
            "a system service", "rhizome key create", "http.proxiedClients", "http.corsOrigins");
    assertThat(callers.sourceOf(CONTAINER, LAN)).isEqualTo(CONTAINER);
    for (CallerAccount account : EnumSet.complementOf(EnumSet.of(CallerAccount.SERVICE))) {
      assertThat(callers(false, account).sourceOf(LOOPBACK, LOOPBACK)).isEqualTo(LOOPBACK);
    }
  }

  @Test
  void letsInTheClientsOfAProxyThatChecksThemItself() {
    LocalCallers callers = callers(true, CallerAccount.SERVICE);
    assertThat(callers.needsKey(new ProxiedAddress(LOOPBACK))).isFalse();
    assertThat(callers.includes(new ProxiedAddress(LOOPBACK))).isTrue();
    assertThat(callers.includes(callers.sourceOf(LOOPBACK, LOOPBACK))).isTrue();
  }
}
