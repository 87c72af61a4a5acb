// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Puts each node of a {@link LocalMesh} behind an uplink of its own. Only the traffic between nodes
 * crosses the uplinks. The public ports stay reachable on loopback, so the mesh is used as before.
 */
public final class NodeUplinks implements AutoCloseable {
  private final WanBed bed;
  private final List<WanHost> hosts = new ArrayList<>();

  private NodeUplinks(WanBed bed) {
    this.bed = bed;
  }

  /** Moves the nodes, from their next start. Closing the result kills them. */
  public static NodeUplinks open(LocalMesh mesh, PortPlan ports, WanLink link)
      throws IOException, InterruptedException {
    NodeUplinks uplinks = new NodeUplinks(WanBed.open());
    try {
      uplinks.move(mesh.nodes(), ports, link);
      return uplinks;
    } catch (Throwable e) {
      uplinks.close();
      throw e;
    }
  }

  private void move(List<NodeProcess> nodes, PortPlan ports, WanLink link)
      throws IOException, InterruptedException {
    List<String> seeds = new ArrayList<>();
    for (NodeProcess node : nodes) {
      WanHost host = bed.addSite(node.name(), link).addHost();
      hosts.add(host);
      seeds.add(host.address() + ":" + ports.mesh(hosts.size()));
      host.forward(node.apiPort(), node.apiPort());
      host.forward(node.httpPort(), node.httpPort());
      node.runWithin(host.wrap(List.of()));
      node.setEnvironment("RHIZOME_MESH_BIND", host.address());
    }
    nodes.forEach(node -> node.setEnvironment("RHIZOME_SEEDS", String.join(",", seeds)));
  }

  /** Returns the bed, for faults between hosts. */
  public WanBed bed() {
    return bed;
  }

  /** Returns the host of node i, counted from 1. */
  public WanHost host(int i) {
    return hosts.get(i - 1);
  }

  @Override
  public void close() {
    bed.close();
  }
}
