// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AdvertisedHostsTest {
  private static NodeInfo node(String host, String others) {
    return NodeInfo.newBuilder()
        .setApiAddress(host + ":8001")
        .setMeshAddress(host + ":7700")
        .putLabels(MemberAddresses.LABEL, others)
        .build();
  }

  @Test
  void aNodeGetsNoPublicAddressAndNoneOfAnotherNodeAsAFurtherOne() {
    NodeInfo desktop = node("10.0.0.1", "100.64.0.1");
    NodeInfo laptop = node("10.0.0.2", "10.0.0.1,100.64.0.1,203.0.113.9,100.64.0.2");
    AdvertisedHosts hosts = new AdvertisedHosts(List.of(desktop, laptop));

    assertThat(hosts.of(laptop)).containsExactly("10.0.0.2", "100.64.0.2");
    assertThat(hosts.of(desktop)).containsExactly("10.0.0.1");
  }

  @Test
  void aNodeGetsNoWildcardAndNoMalformedName() {
    for (String host : List.of("*.local", "*.example.org", "\uff0a.local", "a*.local", "a..b")) {
      NodeInfo node = node(host, "");
      assertThat(new AdvertisedHosts(List.of(node)).of(node)).as(host).isEmpty();
    }
    NodeInfo plain = node("Node_1.example", "");
    assertThat(new AdvertisedHosts(List.of(plain)).of(plain)).containsExactly("Node_1.example");
  }

  @Test
  void everySpellingOfAStableNameOrAnIdIsReserved() {
    Roster.Entry other = Roster.Entry.of("other", Identity.generate(), new TreeMap<>());
    Set<String> reserved = AdvertisedHosts.reservedFor(List.of(other));
    String name = HostNames.stableName(other.id());

    assertThat(
            List.of(
                name.toUpperCase(Locale.ROOT),
                name + ".",
                name.replace("l", "\uff4c"),
                name.replace(".", "\u3002"),
                other.id().toString()))
        .allMatch(host -> AdvertisedHosts.isReserved(host, reserved));
    assertThat(AdvertisedHosts.isReserved("printer.local", reserved)).isFalse();
  }

  @Test
  void eachSiteHasItsOwnValidNameWhichNoNodeCanClaim() {
    List<String> names =
        Stream.of(
                "ship-1",
                "Ship-1",
                "ship_1",
                "ship.1",
                "ship--1",
                "ship-",
                "s".repeat(62),
                "s".repeat(63))
            .map(site -> HostNames.siteName(Map.of("site", site)).orElseThrow())
            .toList();

    assertThat(names)
        .startsWith("rhizome-at-ship-1.local")
        .doesNotHaveDuplicates()
        .allMatch(name -> name.matches("[a-z0-9-]{1,62}[a-z0-9]\\.local"))
        .allMatch(
            name -> AdvertisedHosts.isReserved(name.toUpperCase(Locale.ROOT) + ".", Set.of()));
  }
}
