// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.Patience;
import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.runtime.NodeRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LanDiscoveryTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Endpoint HERE = new Endpoint("10.0.0.9", 7700);
  private static final Endpoint THERE = new Endpoint("10.0.0.1", 7700);
  private static final NodeId SELF = NodeId.ofPublicKey(new byte[] {1});
  private static final NodeId OTHER = NodeId.ofPublicKey(new byte[] {2});

  private final List<String> events = new CopyOnWriteArrayList<>();

  private Multicast.Session open(
      Multicast.Announcement own, Consumer<Multicast.Announcement> listener) {
    listener.accept(own);
    listener.accept(new Multicast.Announcement("another", OTHER, HERE));
    listener.accept(new Multicast.Announcement("m", OTHER, new Endpoint("127.0.0.1", 7700)));
    listener.accept(new Multicast.Announcement("m", OTHER, THERE));
    return new Multicast.Session() {
      @Override
      public void search() {
        events.add("search");
      }

      @Override
      public void close() {
        events.add("closed " + own.address().host());
      }
    };
  }

  private void await(String... expected) {
    Patience.await().untilAsserted(() -> assertThat(events).containsExactly(expected));
  }

  @Test
  void findsOnlyOthersOfItsMeshSearchesWhileOneIsAbsentAndFollowsItsAddress() {
    try (LanDiscovery lan =
        new LanDiscovery(
            this::open, "m", SELF, (node, at) -> events.add(at.host()), NodeRuntime.system())) {
      lan.update(0, HERE, 2, false);
      await("10.0.0.1");
      lan.update(60 * SECOND, HERE, 2, false);
      lan.update(61 * SECOND, HERE, 1, true);
      lan.update(65 * SECOND, HERE, 1, true);
      await("10.0.0.1", "search");
      lan.update(66 * SECOND, new Endpoint("10.0.0.10", 7700), 1, true);
      await("10.0.0.1", "search", "closed 10.0.0.9", "10.0.0.1");
    }
    await("10.0.0.1", "search", "closed 10.0.0.9", "10.0.0.1", "closed 10.0.0.10");
  }

  @Test
  void triesAgainIfMulticastFails() {
    Multicast blocked =
        (own, listener) -> {
          events.add("tried");
          throw new IOException("Operation not permitted");
        };
    try (LanDiscovery lan =
        new LanDiscovery(blocked, "m", SELF, (node, at) -> {}, NodeRuntime.system())) {
      lan.update(0, HERE, 1, true);
      await("tried");
      lan.update(5 * SECOND, HERE, 1, true);
      await("tried", "tried");
    }
  }

  private static @Nullable Endpoint announced(
      String machine, boolean hasPeers, String... settings) {
    Map<String, String> variables = new TreeMap<>(Map.of("RHIZOME_MESH_BIND", "0.0.0.0"));
    for (int i = 0; i < settings.length; i += 2) {
      variables.put("RHIZOME_" + settings[i], settings[i + 1]);
    }
    return LanDiscovery.addressOf(
        ConfigReport.withoutFile(Path.of("/node"), variables).config(), machine, hasPeers);
  }

  @Test
  void announcesWithoutASettingOnlyInAPrivateNetworkAndNeverForLoopback() {
    assertThat(announced("10.0.0.9", true)).isEqualTo(HERE);
    assertThat(announced("10.0.0.9", true, "MESH_ADVERTISE", "gate.example:443")).isEqualTo(HERE);
    assertThat(announced("10.0.0.9", false, "HTTP_BIND", "0.0.0.0")).isEqualTo(HERE);
    assertThat(announced("192.0.2.1", false, "MESH_DISCOVER", "mdns")).isNotNull();

    assertThat(announced("10.0.0.9", false)).isNull();
    assertThat(announced("192.0.2.1", true)).isNull();
    assertThat(announced("10.0.0.9", true, "MESH_DISCOVER", "none")).isNull();
    assertThat(announced("10.0.0.9", true, "MESH_ADVERTISE", "127.0.0.9")).isNull();
    assertThat(announced("10.0.0.9", true, "MESH_BIND", "127.0.0.1", "MESH_DISCOVER", "mdns"))
        .isNull();
  }
}
