// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.gossip.transport.NoStreamTransport;
import io.rhizome.node.GossipMembers;
import io.rhizome.node.Patience;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.Version;
import io.rhizome.node.mesh.discovery.Interfaces;
import io.rhizome.node.mesh.discovery.OwnAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Uses real sockets on several loopback addresses. */
class NodeAdvertisementTest {
  private static final String OLD = "127.0.0.2";
  private static final String NEW = "127.0.0.3";

  @TempDir Path dir;

  /** A machine whose lease the test changes. */
  private static final class Leased implements Interfaces {
    private volatile String literal = OLD;

    @Override
    public @Nullable InetAddress routed(boolean ipv6) {
      try {
        return ipv6 ? null : InetAddress.getByName(literal);
      } catch (UnknownHostException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public @Nullable InetAddress routedTo(InetAddress host) {
      return null;
    }

    @Override
    public List<InetAddress> all() {
      return List.of();
    }
  }

  @Test
  void advertisesAddressesCellAndLabels() throws Exception {
    try (OwnAddress address =
        new OwnAddress(new Leased(), false, List.of(), NodeRuntime.system())) {
      SortedMap<String, String> labels = labels();
      labels.put(NodeAdvertisement.VERSION_LABEL, Version.NUMBER);
      assertThat(new NodeAdvertisement(config(7700), address, labels()).state())
          .isEqualTo(
              new NodeState(new Endpoint(OLD, 7700), new Endpoint(OLD, 8001), labels, List.of()));
    }
  }

  @Test
  void tellsThatAMeasurementDoesNotFit() throws Exception {
    try (OwnAddress address =
        new OwnAddress(new Leased(), false, List.of(), NodeRuntime.system())) {
      NodeAdvertisement own = new NodeAdvertisement(config(7700), address, labels());

      assertThat(own.setMeasured("a", "x".repeat(250))).isTrue();
      assertThat(own.setMeasured("b", "x".repeat(250))).isTrue();
      assertThat(own.setMeasured("c", "x".repeat(250))).isFalse();
      assertThat(own.state().labels()).containsKeys("a", "b").doesNotContainKey("c");
    }
  }

  /** Nothing listens at the old address, as if its lease had expired. */
  @Test
  @Tag("slow")
  @DisabledOnOs(value = OS.MAC, disabledReason = "needs a second loopback address")
  void whenItsAddressChangesTheOthersFollowWithoutARestart() throws Exception {
    Leased machine = new Leased();
    int port = GossipMembers.freePort(NEW);
    Endpoint there = new Endpoint("127.0.0.1", GossipMembers.freePort("127.0.0.1"));
    try (GossipMembers nodes = new GossipMembers(dir, 2);
        OwnAddress address = new OwnAddress(machine, false, List.of(), NodeRuntime.system())) {
      GossipLoop other =
          nodes.start(
              1, there, GossipMembers.state(there, "x"), List.of(), new NoStreamTransport());
      NodeAdvertisement presence = new NodeAdvertisement(config(port), address, labels());
      GossipLoop moving =
          nodes.start(
              0,
              new Endpoint(NEW, port),
              presence.state(),
              List.of(there),
              new NoStreamTransport());
      presence.startPublishing(moving);
      await(() -> isAt(other, nodes, OLD));
      await(() -> other.view().reachability(nodes.id(0)).equals(Reachability.NONE));

      machine.literal = NEW;
      await(() -> isAt(other, nodes, NEW));
      await(() -> other.view().reachability(nodes.id(0)).equals(Reachability.DIRECT));
      Member moved = other.view().member(nodes.id(0)).orElseThrow();
      assertThat(moved.state().mesh()).isEqualTo(new Endpoint(NEW, port));
      assertThat(moved.state().api()).isEqualTo(new Endpoint(NEW, 8001));
      assertThat(moved.incarnation() >>> 32).as("the life that it began with").isEqualTo(1);
      await(() -> other.view().member(nodes.id(0)).orElseThrow().status().usable());
    }
  }

  private static boolean isAt(GossipLoop loop, GossipMembers nodes, String host) {
    return loop.view()
        .member(nodes.id(0))
        .filter(member -> member.state().mesh().host().equals(host))
        .isPresent();
  }

  private NodeConfig config(int meshPort) throws Exception {
    Path file =
        Files.writeString(
            dir.resolve("rhizome.yaml"),
            "mesh: {bind: 0.0.0.0, port: %d}\napi: {bind: 0.0.0.0}\n".formatted(meshPort));
    return NodeConfig.load(file, new TreeMap<>(), new TreeMap<>());
  }

  private static SortedMap<String, String> labels() {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("name", "n0");
    return labels;
  }

  private static void await(Callable<Boolean> condition) {
    Patience.await().until(condition);
  }
}
