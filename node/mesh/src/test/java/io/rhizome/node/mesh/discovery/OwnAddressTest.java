// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.paths.MemberAddresses;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class OwnAddressTest {
  private final Machine machine = new Machine();
  private final List<String> changes = new ArrayList<>();

  private static final class Machine implements Interfaces {
    private @Nullable InetAddress routed;
    private @Nullable InetAddress routed6;
    private Map<InetAddress, InetAddress> routes = Map.of();
    private List<InetAddress> all = List.of();
    private Map<InetAddress, Kind> kinds = Map.of();

    @Override
    public Kind kindOf(InetAddress address) {
      return kinds.getOrDefault(address, Kind.WIRED);
    }

    @Override
    public @Nullable InetAddress routed(boolean ipv6) {
      return ipv6 ? routed6 : routed;
    }

    @Override
    public @Nullable InetAddress routedTo(InetAddress host) {
      return routes.get(host);
    }

    @Override
    public List<InetAddress> all() {
      return all;
    }
  }

  @Test
  void knowsTheVirtualAdaptersOfWindowsByTheirDescriptions() {
    String hyperV = "Hyper-V Virtual Ethernet Adapter #2";
    for (String internal :
        List.of(
            hyperV,
            "VirtualBox Host-Only Ethernet Adapter",
            "VMware Virtual Ethernet Adapter for VMnet8")) {
      assertThat(SystemInterfaces.kindOfWindowsAdapter(internal, true))
          .contains(Interfaces.Kind.INTERNAL);
    }
    assertThat(SystemInterfaces.kindOfWindowsAdapter("Tailscale Tunnel", false))
        .contains(Interfaces.Kind.TUNNEL);
    assertThat(SystemInterfaces.kindOfWindowsAdapter(hyperV, false))
        .as("an external switch")
        .isEmpty();
    assertThat(SystemInterfaces.kindOfWindowsAdapter("Microsoft Hyper-V Network Adapter", true))
        .as("a guest's own card")
        .isEmpty();
  }

  @Test
  void countsTheAddressesOfCarriersAsPrivate() {
    assertThat(List.of("100.64.0.1", "100.127.255.1")).allMatch(MemberAddresses::isPrivate);
    assertThat(List.of("100.63.0.1", "100.128.0.1")).noneMatch(MemberAddresses::isPrivate);
  }

  @Test
  void aVpnWithTheDefaultRouteAddsAnAddressAndDisplacesNone() {
    machine.routed = address("192.168.1.9");
    machine.all = List.of(address("127.0.0.1"), address("192.168.1.9"));
    OwnAddress own = new OwnAddress(machine, false, List.of(), NodeRuntime.system());
    assertThat(own.others()).isEmpty();

    machine.routed = address("10.8.0.2");
    machine.all =
        Stream.of("10.8.0.2", "172.17.0.1", "192.168.1.30", "192.168.1.9", "fd00::9")
            .map(OwnAddressTest::address)
            .toList();
    machine.kinds =
        Map.of(
            address("10.8.0.2"), SystemInterfaces.kindOf("corp", true),
            address("172.17.0.1"), SystemInterfaces.kindOf("docker0", false),
            address("192.168.1.30"), SystemInterfaces.kindOf("wlp3s0", false));
    own.refresh(() -> changes.add(own.host()));

    assertThat(changes).containsExactly("192.168.1.9");
    assertThat(own.others()).containsExactly("192.168.1.30", "10.8.0.2");
    assertThat(new OwnAddress(machine, true, List.of(), NodeRuntime.system()).others())
        .containsExactly("fd00:0:0:0:0:0:0:9", "192.168.1.30", "10.8.0.2");
  }

  @Test
  void anInterfaceWithoutACableGivesWayAlthoughItKeepsTheDefaultRoute() {
    machine.routed = address("192.168.1.9");
    machine.all = List.of(address("100.64.0.10"));

    assertThat(new OwnAddress(machine, false, List.of(), NodeRuntime.system()).host())
        .isEqualTo("100.64.0.10");
  }

  @Test
  void anInterfaceWithoutACableGivesWayAlthoughItKeepsTheRouteToTheSeeds() {
    machine.routes = Map.of(address("10.0.0.1"), address("10.0.0.9"));
    machine.routed = address("192.168.1.9");
    machine.all = List.of(address("192.168.1.9"));
    List<Endpoint> seeds = List.of(new Endpoint("10.0.0.1", 7700));

    assertThat(new OwnAddress(machine, false, seeds, NodeRuntime.system()).host())
        .isEqualTo("192.168.1.9");
  }

  @Test
  void neitherABridgeNorAnAddressOnLoopbackStandsInForAnInterfaceWithoutACable() {
    machine.routed = address("192.168.1.9");
    machine.all = List.of(address("10.255.255.254"), address("172.17.0.1"));
    machine.kinds =
        Map.of(
            address("10.255.255.254"), SystemInterfaces.kindOf("lo", false),
            address("172.17.0.1"), SystemInterfaces.kindOf("docker0", false));
    OwnAddress own = new OwnAddress(machine, false, List.of(), NodeRuntime.system());

    assertThat(own.host()).isEqualTo("192.168.1.9");
    assertThat(own.others()).isEmpty();
  }

  @Test
  void theDefaultRouteDecides() {
    machine.routed = address("192.168.1.9");
    machine.all = List.of(address("10.0.0.1"), address("192.168.1.9"));
    assertThat(new OwnAddress(machine, false, List.of(), NodeRuntime.system()).host())
        .isEqualTo("192.168.1.9");
  }

  @Test
  void theRoutesToTheSeedsDecideIfTheyAgree() {
    machine.routed = address("192.168.1.9");
    machine.routes =
        Map.of(
            address("10.8.0.1"),
            address("10.8.0.7"),
            address("198.18.0.1"),
            address("192.168.1.9"));
    Endpoint inVpn = new Endpoint("10.8.0.1", 7700);

    assertThat(
            new OwnAddress(
                    machine,
                    false,
                    List.of(inVpn, new Endpoint("a.example", 7700)),
                    NodeRuntime.system())
                .host())
        .isEqualTo("10.8.0.7");
    assertThat(
            new OwnAddress(
                    machine,
                    false,
                    List.of(inVpn, new Endpoint("198.18.0.1", 7700)),
                    NodeRuntime.system())
                .host())
        .isEqualTo("192.168.1.9");
  }

  @Test
  void prefersAPrivateAddressWithoutADefaultRoute() {
    machine.all =
        List.of(
            address("127.0.0.1"),
            address("169.254.3.3"),
            address("8.8.4.4"),
            address("fd00::1"),
            address("10.0.0.1"));
    assertThat(new OwnAddress(machine, true, List.of(), NodeRuntime.system()).host())
        .isEqualTo("10.0.0.1");
  }

  @Test
  void fallsBackToIpv6OnlyIfAllowed() {
    machine.routed6 = address("fd00::7");
    assertThat(new OwnAddress(machine, true, List.of(), NodeRuntime.system()).host())
        .isEqualTo("fd00:0:0:0:0:0:0:7");
    assertThat(new OwnAddress(machine, false, List.of(), NodeRuntime.system()).host())
        .isEqualTo("127.0.0.1");
    machine.routed = address("10.0.0.1");
    assertThat(new OwnAddress(machine, true, List.of(), NodeRuntime.system()).host())
        .isEqualTo("10.0.0.1");
  }

  @Test
  void reportsAnAddressChangeOnce() {
    machine.routed = address("192.168.1.9");
    OwnAddress own = new OwnAddress(machine, false, List.of(), NodeRuntime.system());
    own.refresh(() -> changes.add(own.host()));
    machine.routed = address("192.168.1.50");
    own.refresh(() -> changes.add(own.host()));
    own.refresh(() -> changes.add(own.host()));
    assertThat(changes).containsExactly("192.168.1.50");
  }

  @Test
  void anUnpluggedMachineKeepsItsAddress() {
    machine.routed = address("192.168.1.9");
    OwnAddress own = new OwnAddress(machine, false, List.of(), NodeRuntime.system());
    machine.routed = null;
    own.refresh(() -> changes.add(own.host()));
    assertThat(own.host()).isEqualTo("192.168.1.9");
    assertThat(changes).isEmpty();
  }

  @Test
  void theSystemsRoutedAddressIsNeverLoopback() {
    InetAddress routed = new SystemInterfaces().routed(false);
    assertThat(routed == null || !routed.isLoopbackAddress()).isTrue();
    assertThat(new SystemInterfaces().all()).isNotEmpty();
  }

  private static InetAddress address(String literal) {
    try {
      return InetAddress.getByName(literal);
    } catch (UnknownHostException e) {
      throw new AssertionError(e);
    }
  }
}
