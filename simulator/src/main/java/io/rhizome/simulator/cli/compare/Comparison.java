// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A comparison as the command line asks for it.
 *
 * @param scenarios the text of each scenario, by its file or built-in name, in order
 * @param routers empty for the default
 * @param placements empty to leave the placement rule to the policy documents
 * @param nextHops empty to leave the paths to the nodes
 * @param settings fields with one value each
 */
public record Comparison(
    Map<String, String> scenarios,
    List<String> routers,
    List<String> placements,
    List<String> nextHops,
    List<Sweep> settings,
    List<Sweep> sweeps,
    List<Path> plugins,
    AgentFinder agents) {}
