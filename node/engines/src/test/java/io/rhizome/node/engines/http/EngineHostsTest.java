// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EngineHostsTest {
  private static final Map<String, String> NAMES =
      Map.of(
          "localhost",
          "127.0.0.1",
          "desk",
          "127.0.1.1",
          "desk.local",
          "10.0.1.2",
          "a.example",
          "10.0.0.7",
          "b.example",
          "10.0.0.7");

  private final EngineHosts hosts =
      new EngineHosts(
          () -> "10.0.0.2", () -> List.of(resolve("desk.local")), EngineHostsTest::resolve);

  private static InetAddress[] resolve(String host) {
    return new InetAddress[] {
      NetUtil.createInetAddressFromIpAddressString(NAMES.getOrDefault(host, host))
    };
  }

  private boolean isSame(String some, String other) {
    return hosts.isSameEngine(
        EngineAddress.parse("http://" + some), EngineAddress.parse("http://" + other));
  }

  @Test
  void knowsThisMachineByAllItsNamesAndAddresses() {
    assertThat(List.of("localhost", "[::1]", "0.0.0.0", "desk", "desk.local", "10.0.1.2"))
        .allMatch(host -> isSame(host, "127.0.0.1"))
        .allMatch(host -> hosts.leadsToThisMachine(EngineAddress.parse("http://" + host)));
  }

  @Test
  void knowsAnotherMachineByItsNameAndItsAddress() {
    assertThat(isSame("a.example", "10.0.0.7")).isTrue();
    assertThat(hosts.leadsToThisMachine(EngineAddress.parse("http://a.example"))).isFalse();
  }

  @Test
  void tellsApartEnginesThatShareAMachine() {
    assertThat(isSame("a.example", "b.example")).isFalse();
    assertThat(List.of("127.0.0.2", "127.0.0.1:81", "127.0.0.1/other"))
        .noneMatch(other -> isSame(other, "127.0.0.1"));
  }
}
