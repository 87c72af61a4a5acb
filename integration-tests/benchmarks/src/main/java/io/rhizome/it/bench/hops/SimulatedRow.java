// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hops;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.research.ScenarioProcess;
import java.io.IOException;
import java.util.List;

/** A row that runs one scenario on a graph, in the simulator. */
record SimulatedRow(String name, String description, Scenario scenario)
    implements MeshRow<SimulatedRow.Simulator> {
  /** Six sites with the bandwidth of {@link Line#LINK}, of which only the first has users. */
  private static final String SIX =
      """
      kind: mesh
      duration: 40s
      graph: {shape: %s, sites: 6}
      latencies: {rtt: %dms, jitter: 0}
      tiers: {edge: {bandwidth: 20Mbit}}
      sites: [{name: s2, users: 0}, {name: s3, users: 0}, {name: s4, users: 0}, {name: s5, users: 0}, {name: s6, users: 0}]
      models: [{name: m, holders: %s, service: 1ms, constant: true, request: 1KB}]
      workload: {rate: 50, warmUp: 10s}
      timeline: [%s]
      """;

  static final SimulatedRow LINE =
      new SimulatedRow(
          "sim-line",
          "Simulated: small requests go from end to end of a line of six.",
          scale -> SIX.formatted("line", HopsBench.LINK_RTT_MILLIS, "s6", ""));

  static final SimulatedRow RING =
      new SimulatedRow(
          "sim-ring",
          "Simulated: requests cross two links of a ring of six, until the second link is cut.",
          scale ->
              SIX.formatted("ring", HopsBench.LINK_RTT_MILLIS, "s3", "{at: 20s, cut: [s2, s3]}"));

  static final SimulatedRow MOVING =
      new SimulatedRow(
          "moving",
          """
          The built-in scenario: 200 moving nodes (40 in a quick run) with about eight neighbours, whose
          links last two minutes on average. A request counts if its only holder is within eight links
          at each second until its deadline. delivered is the share answered. stretch is the mean of the
          delay of the way taken / that of the best. time_ratio is the median of the whole time, with new
          circuits and retries, / the best way's round trip and the run.
          """,
          scale ->
              ScenarioProcess.builtIn("moving")
                  .replace("sites: 200", scale.quick() ? "sites: 40" : "sites: 200"));

  /** The text of a scenario. */
  interface Scenario {
    String at(Scale scale) throws IOException;
  }

  /** Stands for a mesh, since these rows start no node. */
  record Simulator(Checkout checkout) implements MeshRow.Mesh {
    @Override
    public String logTails() {
      return "";
    }

    @Override
    public void close() {}
  }

  @Override
  public List<String> method(Scale scale) {
    return description.lines().toList();
  }

  @Override
  public Object kind() {
    return Simulator.class;
  }

  @Override
  public Simulator createMesh(Checkout checkout) {
    return new Simulator(checkout);
  }

  @Override
  public Readings run(Simulator simulator, Scale scale) throws IOException, InterruptedException {
    return ScenarioProcess.run(simulator.checkout(), scale.seed(), List.of(scenario.at(scale)))
        .get(0);
  }
}
