// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.data.LatencyMatrix;
import io.rhizome.simulator.data.RecordedRequest;
import io.rhizome.simulator.data.RunTimes;
import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.scenario.SiteSetup;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The contents of the files that a scenario names. Runs may share them.
 *
 * @param matrices the round trips of successive times; empty if the scenario names none
 * @param graph the sites and links of the graph's files
 * @param places the sites of the table {@code places}
 * @param trace empty if the workload is generated
 * @param runTimes the distribution of each model that the scenario describes, by its name
 * @param locate puts the file and the line before a message that starts with a field of the
 *     scenario
 */
public record MeshInputs(
    List<LatencyMatrix> matrices,
    Graph graph,
    List<SiteSetup> places,
    List<RecordedRequest> trace,
    Map<String, RunTimes> runTimes,
    SimulatedPolicy policy,
    UnaryOperator<String> locate) {}
