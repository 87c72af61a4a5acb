// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.cli.input.MeshFiles;
import io.rhizome.simulator.mesh.MeshChoices;
import io.rhizome.simulator.mesh.MeshInputs;
import io.rhizome.simulator.mesh.MeshResult;
import io.rhizome.simulator.mesh.MeshRun;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.mesh.NamedChoices;
import io.rhizome.simulator.mesh.SimulatedPolicy;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Prepares the runs of mesh scenarios. Variants that name the same files share their contents. */
final class MeshRunners {
  private final NamedChoices choices = new NamedChoices();
  private final Map<List<String>, MeshInputs> read = new LinkedHashMap<>();
  private final Consumer<String> warn;

  MeshRunners(Consumer<String> warn) {
    this.warn = warn;
  }

  /**
   * Reads and checks all that a variant needs.
   *
   * @param fields the values that the command line sets, of which those of documents apply here
   */
  Variant.Runner prepare(
      String file,
      MeshScenario scenario,
      String router,
      String placement,
      Map<String, String> fields)
      throws IOException {
    MeshInputs data = data(file, scenario);
    List<SimulatedPolicy.Text> documents = MeshFiles.documents(file, scenario);
    for (Map.Entry<String, String> field : fields.entrySet()) {
      if (FieldEdits.isOfDocument(field.getKey())) {
        documents = FieldEdits.setInDocument(documents, field.getKey(), field.getValue());
      }
    }
    if (!placement.isEmpty()
        && FieldEdits.keys(documents).stream().noneMatch(key -> key.startsWith("Placement/"))) {
      throw new InputException(
          file + ": --placement has no effect, because the policy has no Placement; add one");
    }
    MeshInputs inputs =
        new MeshInputs(
            data.matrix(), data.places(), data.trace(), MeshFiles.policy(documents, warn));
    // A world is large, so each run builds its own. These two calls only check.
    MeshWorld unusedWorld = MeshFiles.world(file, scenario, inputs);
    MeshChoices unusedChoices = choices.find(router, placement, warn);
    return (variant, seed, progress) -> {
      MeshWorld world = MeshFiles.world(file, scenario, inputs);
      MeshResult result = MeshRun.run(world, seed, choices.find(router, placement, warn), progress);
      return new Variant.Result(MeshFigures.of(variant, seed, result, world.duration()), result);
    };
  }

  private MeshInputs data(String file, MeshScenario scenario) throws IOException {
    List<String> key =
        List.of(
            file,
            scenario.latencies().file(),
            scenario.latencies().unit(),
            scenario.places(),
            scenario.workload().trace(),
            scenario.workload().unit());
    MeshInputs inputs = read.get(key);
    if (inputs == null) {
      inputs = MeshFiles.inputs(file, scenario, warn);
      read.put(key, inputs);
    }
    return inputs;
  }
}
