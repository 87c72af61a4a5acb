// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.SimNetwork;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.MeshLayout.Machine;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Carries gossip on the fastest paths, without loss, in a run with next-hop routers. Otherwise a
 * router that is still learning would make members die. Not thread-safe.
 */
final class IdealGossipPaths {
  private final MeshRun run;

  /** For each source, the last step to each site that it reaches. */
  private final Map<Integer, Map<Integer, Step>> trees = new TreeMap<>();

  private record Step(Location site, long delayNanos, @Nullable Step before) {}

  IdealGossipPaths(MeshRun run) {
    this.run = run;
    SimNetwork network = run.simulation.network();
    network.loseWith((from, to) -> lastStep(from, to).isPresent() ? 0 : 1);
    network.topology((from, to) -> lastStep(from, to).map(Step::delayNanos).orElse(0L));
    network.countWith(
        (from, to, bytes) -> lastStep(from, to).ifPresent(last -> count(last, bytes)));
  }

  /** Forgets the paths, since links may have changed. */
  void clear() {
    trees.clear();
  }

  private void count(Step last, int bytes) {
    for (Step step = last; step.before() != null; step = step.before()) {
      var _ = run.links.countDatagram(step.before().site().number(), step.site().number(), bytes);
    }
  }

  private Optional<Step> lastStep(int fromHost, int toHost) {
    List<Machine> machines = run.world.layout().machines();
    Location source = machines.get(fromHost).site();
    return Optional.ofNullable(
        trees
            .computeIfAbsent(source.number(), first -> search(source))
            .get(machines.get(toHost).site().number()));
  }

  /** Runs Dijkstra's algorithm. */
  private Map<Integer, Step> search(Location source) {
    Map<Integer, Step> reached = new LinkedHashMap<>();
    PriorityQueue<Step> open = new PriorityQueue<>(Comparator.comparingLong(Step::delayNanos));
    open.add(new Step(source, run.wiring.delayNanos(source.number(), source.number()), null));
    while (!open.isEmpty()) {
      Step step = open.remove();
      if (reached.putIfAbsent(step.site().number(), step) == null && run.isUp(step.site())) {
        for (Location next : run.wiring.neighbours(step.site())) {
          open.add(
              new Step(
                  next,
                  step.delayNanos() + run.wiring.delayNanos(step.site().number(), next.number()),
                  step));
        }
      }
    }
    return reached;
  }
}
