// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.SimNetwork;

/** Sends each packet of gossip over the link between its two sites. Not thread-safe. */
final class DirectGossipPaths {
  private final MeshRun run;
  private final int[] siteOfHost;

  /** False if the link has refused the latest packet. The network counts a packet first. */
  private boolean passed;

  DirectGossipPaths(MeshRun run) {
    this.run = run;
    siteOfHost =
        run.world.layout().machines().stream().mapToInt(each -> each.site().number()).toArray();
  }

  void carryGossip() {
    SimNetwork network = run.simulation.network();
    network.topology((from, to) -> run.wiring.delayNanos(siteOfHost[from], siteOfHost[to]));
    network.countWith((from, to, bytes) ->
        passed = run.links.countDatagram(siteOfHost[from], siteOfHost[to], bytes));
    network.loseWith((from, to) -> passed ? run.wiring.loss(siteOfHost[from], siteOfHost[to]) : 1);
  }
}
