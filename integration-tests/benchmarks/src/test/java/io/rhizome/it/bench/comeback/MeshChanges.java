// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.comeback;

import io.rhizome.it.bench.comeback.Comeback.Stopped;
import io.rhizome.it.sources.ProgramHost;
import io.rhizome.it.sources.Tinyproxy;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The cases in which the mesh or the network changes while a node is off. */
final class MeshChanges {
  private MeshChanges() {}

  static void keyRotatedTwice(FiveNodes mesh, Comeback comeback)
      throws IOException, InterruptedException {
    Stopped stopped = comeback.stop(mesh.node(FiveNodes.REMOTE));
    for (int i = 0; i < 2; i++) {
      FiveNodes.operate(mesh.other(List.of()), "mesh", "rotate-key");
    }
    comeback.start(stopped);
  }

  static void newAddresses(FiveNodes mesh, Comeback comeback)
      throws IOException, InterruptedException {
    Stopped stopped = comeback.stop(mesh.node("b1"));
    WanNode neighbour = mesh.node("b2");
    neighbour.process().kill();
    stopped.node().host().changeAddress();
    neighbour.host().changeAddress();
    comeback.start(stopped, comeback.pushToPeer(stopped), List.of(neighbour));
  }

  static void onlyAProxy(FiveNodes mesh, Comeback comeback)
      throws IOException, InterruptedException {
    WanNode node = mesh.node(FiveNodes.REMOTE);
    Stopped stopped = comeback.stop(node);
    WanHost host = node.host().site().addHost();
    Path files = Files.createTempDirectory(mesh.mesh.directory(), "proxy");
    try (Tinyproxy proxy =
        new Tinyproxy(new ProgramHost(files, host.address(), host.wrap(List.of())))) {
      for (WanNode other : mesh.members()) {
        if (!other.equals(node)) {
          mesh.bed.cut(node.host(), other.host());
        }
      }
      node.process().setEnvironment("HTTPS_PROXY", proxy.url());
      node.process().setEnvironment("NO_PROXY", "");
      comeback.start(stopped);
    } finally {
      mesh.bed.heal();
    }
    node.process().kill();
    node.process().setEnvironment("HTTPS_PROXY", "");
    node.start();
  }

  static void founderRetired(FiveNodes mesh, Comeback comeback)
      throws IOException, InterruptedException {
    WanNode founder = mesh.node("a1");
    Stopped stopped = comeback.stop(mesh.node("a2"));
    // Further seeds would hide the fault.
    stopped
        .node()
        .process()
        .setEnvironment("RHIZOME_SEEDS", founder.host().address() + ":" + WanNode.MESH_PORT);
    mesh.retire(founder, mesh.other(List.of(founder)));
    comeback.start(stopped);
    mesh.join(founder.host().site(), stopped.node());
  }

  static void votersReplaced(FiveNodes mesh, Comeback comeback)
      throws IOException, InterruptedException {
    List<WanNode> voters = mesh.awaitVoters();
    List<WanNode> followers =
        mesh.members().stream().filter(node -> !voters.contains(node)).toList();
    Stopped stopped = comeback.stop(followers.get(0));
    WanNode stays = followers.get(1);
    for (WanNode voter : voters) {
      mesh.join(voter.host().site(), stays);
      mesh.retire(voter, stays);
      mesh.awaitVoters();
    }
    comeback.start(stopped);
    // Only a node that follows the new voters learns of a new key.
    String key =
        FiveNodes.operate(stays, "key", "create", "later", "--role", "viewer").out().strip();
    HttpRequest status = stopped.node().request("/admin/v1/policy/status", key).build();
    comeback.expect(
        "the follower gets new policy",
        () ->
            stopped.node().http().send(status, HttpResponse.BodyHandlers.discarding()).statusCode()
                == 200);
  }
}
