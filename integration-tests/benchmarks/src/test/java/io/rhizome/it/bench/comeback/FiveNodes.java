// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.comeback;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.NativeLibrary;
import io.rhizome.it.RealMesh;
import io.rhizome.it.SmallDisk;
import io.rhizome.it.WallClock;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The mesh of all cases. Each node has a clock of its own, and {@link #REMOTE} an ext4 of its own.
 */
final class FiveNodes implements MeshRow.Workload {
  /** The host of the only node at its site, which therefore votes. */
  static final String REMOTE = "c1";

  private static final int DISK_MEGABYTES = 1024;

  final Checkout checkout;
  final WanBed bed;
  final WanMesh mesh;
  final SmallDisk disk;

  private final Map<WanNode, WallClock> clocks = new HashMap<>();
  private final List<WanNode> members = new ArrayList<>();

  static FiveNodes start(Checkout checkout) throws IOException, InterruptedException {
    WanMesh mesh =
        WanMesh.create(
            checkout,
            bed -> {
              WanSite a = bed.addSite("a", WanLink.ofMillis(5));
              WanSite b = bed.addSite("b", WanLink.ofMillis(20));
              WanSite c = bed.addSite("c", WanLink.ofMillis(50));
              return List.of(a.addHost(), b.addHost(), c.addHost(), a.addHost(), b.addHost());
            });
    return mesh.setUp(() -> new FiveNodes(mesh));
  }

  private FiveNodes(WanMesh mesh) throws IOException, InterruptedException {
    this.mesh = mesh;
    checkout = mesh.checkout();
    bed = mesh.bed();
    members.addAll(mesh.nodes());
    Path library = NativeLibrary.build(checkout, "wallclock", mesh.directory());
    for (WanNode node : members) {
      clocks.put(node, WallClock.install(library, node.process()));
    }
    disk = SmallDisk.mountExt4(node(REMOTE).process().directory(), DISK_MEGABYTES);
    mesh.own(disk::unmount);
    mesh.startAll();
    mesh.awaitMembers();
    awaitVoters();
  }

  WanNode node(String host) {
    return members.stream()
        .filter(node -> node.host().name().equals(host))
        .findFirst()
        .orElseThrow();
  }

  /** The nodes that have not been retired. */
  List<WanNode> members() {
    return List.copyOf(members);
  }

  /** Returns a running member that is none of these. */
  WanNode other(Collection<WanNode> than) {
    // The youngest member is the last that a case retires.
    return members.stream()
        .filter(node -> node.process().isAlive() && !than.contains(node))
        .reduce((older, younger) -> younger)
        .orElseThrow();
  }

  void setClock(WanNode node, Duration offset) throws IOException {
    Objects.requireNonNull(clocks.get(node), "only the first five nodes have a clock")
        .setOffset(offset);
  }

  /** Lets a new node join at a site, with a token of that node. */
  WanNode join(WanSite site, WanNode via) throws IOException, InterruptedException {
    String token = operate(via, "token", "create", "--label", "site=" + site.name()).out().strip();
    WanNode node = mesh.add(site.addHost());
    node.process().join(token);
    node.awaitReady();
    members.add(node);
    return node;
  }

  /** Retires a node through another, and turns it off for good. */
  void retire(WanNode node, WanNode via) throws IOException, InterruptedException {
    ThreeSites.require(
        "the retirement of " + node.name(),
        () -> via.tryToOperate("node", "retire", node.name(), "--force").exit() == 0);
    node.process().kill();
    members.remove(node);
  }

  /** Waits until three running members vote, and returns them. */
  List<WanNode> awaitVoters() {
    List<WanNode> voters = new ArrayList<>();
    ThreeSites.require(
        "three voters",
        () -> {
          voters.clear();
          for (WanNode node : members) {
            if (node.process().isAlive()
                && admin(node, "policy/status").path("role").asText().matches("LEADER|VOTER")) {
              voters.add(node);
            }
          }
          return voters.size() == 3;
        });
    return voters;
  }

  /** Repeats an operator's command until it succeeds, since the mesh may be electing a leader. */
  static Command operate(WanNode node, String... words) {
    return RealMesh.repeatUntilDone(() -> node.tryToOperateInProcess(words));
  }

  /** Reads a path below {@code /admin/v1/}. Returns a missing node if that fails. */
  static JsonNode admin(WanNode node, String path) throws InterruptedException {
    try {
      return new ObjectMapper().readTree(node.get("/admin/v1/" + path).body());
    } catch (IOException e) {
      return MissingNode.getInstance();
    }
  }

  @Override
  public WanMesh mesh() {
    return mesh;
  }
}
