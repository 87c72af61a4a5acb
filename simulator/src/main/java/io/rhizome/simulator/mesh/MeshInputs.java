// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.data.LatencyMatrix;
import io.rhizome.simulator.data.RecordedRequest;
import io.rhizome.simulator.scenario.SiteSetup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the files that a scenario names. Runs may share them.
 *
 * @param matrix null if the scenario names none
 * @param places the sites of the table {@code places}
 * @param trace empty if the workload is generated
 */
public record MeshInputs(
    @Nullable LatencyMatrix matrix,
    List<SiteSetup> places,
    List<RecordedRequest> trace,
    SimulatedPolicy policy) {}
