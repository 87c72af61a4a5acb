// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hops;

import io.rhizome.it.Checkout;
import io.rhizome.it.InferResponses;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.RealMesh;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.faults.TimerRequest;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanCable;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.ModelInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** A running mesh whose sites have one node each, and cables only to their neighbours. */
record Line(WanMesh mesh, List<WanCable> cables) implements MeshRow.Workload {
  static final WanLink LINK = WanLink.ofMillis(HopsBench.LINK_RTT_MILLIS / 2);
  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(10);
  private static final int REQUEST_BYTES = 1_000;

  /** Founds a mesh of one node. Each further node joins through the one before it. */
  static Line start(Checkout checkout, int nodes) throws IOException, InterruptedException {
    WanMesh mesh = WanMesh.create(checkout, bed -> List.of(addHost(bed, 1)));
    return mesh.setUp(() -> {
      Line line = new Line(mesh, new ArrayList<>());
      mesh.node(1).process().useQuickJitAndWarmUp();
      mesh.startAll();
      for (int i = 2; i <= nodes; i++) {
        WanNode node = mesh.add(addHost(mesh.bed(), i));
        node.process().useQuickJitAndWarmUp();
        line.cables.add(line.connect(i - 1, i));
        WanNode neighbour = mesh.node(i - 1);
        String site = "site=" + node.host().site().name();
        node.process()
            .join(
                RealMesh.repeatUntilDone(
                        () -> neighbour.tryToOperate("token", "create", "--label", site))
                    .out()
                    .strip());
        node.awaitReady();
      }
      mesh.awaitMembers();
      return line;
    });
  }

  private static WanHost addHost(WanBed bed, int number) throws IOException, InterruptedException {
    WanSite site = bed.addSite(Character.toString('a' + number - 1), LINK);
    site.cut();
    return site.addHost();
  }

  /** Lays a cable between two nodes, counted from 1. */
  WanCable connect(int one, int other) throws IOException, InterruptedException {
    return mesh.node(one).host().site().connectTo(mesh.node(other).host().site(), LINK);
  }

  /** Gives one node a model that runs for 1 ms, and returns a client that asks for it at node 1. */
  Callable<String> clientOf(int holder) throws IOException, InterruptedException {
    String model = "at-" + holder;
    mesh.pushBuiltInAs(holder, model, "timer", "service_millis=1");
    mesh.awaitHolders(model, 1);
    PublicPortClient entry = mesh.node(1).client();
    return () ->
        InferResponses.servedBy(entry.infer(TimerRequest.of(model, REQUEST_BYTES), REQUEST_LIMIT));
  }

  /** Counts the nodes that serve a model, as node 1 knows them. */
  int countHolders(String model) throws IOException, InterruptedException {
    return mesh
        .node(1)
        .client()
        .admin(REQUEST_LIMIT)
        .listModels(ListModelsRequest.getDefaultInstance())
        .getModelsList()
        .stream()
        .filter(known -> known.getName().equals(model))
        .mapToInt(ModelInfo::getReadyOnCount)
        .sum();
  }

  /** Waits until node 1 has measured a way to another node with so many links. */
  void awaitWay(int to, int links) throws IOException {
    String id = mesh.node(to).process().key().id().toString();
    ThreeSites.require(
        "a way of " + links + " links to node " + to,
        () ->
            mesh
                .node(1)
                .client()
                .admin(REQUEST_LIMIT)
                .listNodes(ListNodesRequest.getDefaultInstance())
                .getNodesList()
                .stream()
                .anyMatch(node ->
                    node.getNodeId().equals(id)
                        && node.getRttMicros() > 0
                        && !node.getOutOfReach()
                        && node.getWayCount() == links - 1));
  }
}
