// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LocalCallersTest {
  private static final InetSocketAddress LOOPBACK = address("127.0.0.1");
  private static final InetSocketAddress CONTAINER = address("172.17.0.2");
  private static final InetSocketAddress LAN = address("192.168.1.7");

  private long nowNanos;

  private static InetSocketAddress address(String host) {
    return new InetSocketAddress(NetUtil.createInetAddressFromIpAddressString(host), 1);
  }

  private LocalCallers callers(LocalCallers.Proxied proxied) {
    return new LocalCallers(CONTAINER.getAddress()::equals, proxied, () -> nowNanos);
  }

  @Test
  void asksTheClientsOfAProxyOnLoopbackOrInAContainerForKeys() throws AccessException {
    LocalCallers callers = callers(LocalCallers.Proxied.KEYS);
    for (InetSocketAddress local : List.of(LOOPBACK, CONTAINER)) {
      callers.checkKeyless(local);
      assertThat(callers.includes(local)).isTrue();
      assertThat(callers.includes(new ProxiedAddress(local))).isFalse();
      assertThatThrownBy(() -> callers.checkKeyless(new ProxiedAddress(local)))
          .hasMessageContaining("needs an API key");
    }
    assertThat(callers.includes(LAN)).isFalse();
  }

  @Test
  void anOlderNodeLetsThemInAndReportsThatForAnHour() throws AccessException {
    LocalCallers callers = callers(LocalCallers.Proxied.WARN);
    callers.checkKeyless(LOOPBACK);
    callers.checkKeyless(new ProxiedAddress(LAN));
    assertThat(callers.problem()).isEmpty();
    callers.checkKeyless(new ProxiedAddress(LOOPBACK));
    assertThat(callers.problem().orElseThrow().kind()).isEqualTo("proxy-open");
    nowNanos += TimeUnit.HOURS.toNanos(1);
    assertThat(callers.problem()).isEmpty();
  }

  @Test
  void aProxyThatChecksItsClientsIsNoProblem() throws AccessException {
    LocalCallers callers = callers(LocalCallers.Proxied.OPEN);
    callers.checkKeyless(new ProxiedAddress(LOOPBACK));
    assertThat(callers.problem()).isEmpty();
  }
}
