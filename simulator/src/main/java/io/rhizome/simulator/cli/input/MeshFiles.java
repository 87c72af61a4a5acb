// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.Position;
import io.rhizome.simulator.mesh.MeshInputs;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.mesh.SimulatedPolicy;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.simulator.scenario.SiteSetup;
import io.rhizome.simulator.scenario.WorkloadSetup;
import io.rhizome.text.InputException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the files that a mesh scenario names. */
public final class MeshFiles {
  private final @Nullable Path scenarioFile;
  private final Consumer<String> warn;

  private MeshFiles(@Nullable Path scenarioFile, Consumer<String> warn) {
    this.scenarioFile = scenarioFile;
    this.warn = warn;
  }

  /**
   * Reads the files, and checks them against the scenario.
   *
   * @param file the scenario's file, to which its paths are relative, or a built-in scenario's name
   * @throws InputException naming the file and the field
   */
  public static MeshWorld load(String file, MeshScenario scenario, Consumer<String> warn)
      throws IOException {
    return world(file, scenario, inputs(file, scenario, warn));
  }

  /** Reads the files. The result fits all scenarios that name the same files and units. */
  public static MeshInputs inputs(String file, MeshScenario scenario, Consumer<String> warn)
      throws IOException {
    MeshFiles files = of(file, warn);
    MeshScenario.Latencies latencies = scenario.latencies();
    WorkloadSetup workload = scenario.workload();
    return new MeshInputs(
        latencies.file().isEmpty()
            ? null
            : MatrixFile.read(files.path(latencies.file()), unit(latencies.unit()), warn),
        scenario.places().isEmpty() ? List.of() : files.places(scenario.places()),
        workload.trace().isEmpty()
            ? List.of()
            : TraceFile.read(files.path(workload.trace()), unit(workload.unit()), warn),
        policy(documents(file, scenario), warn));
  }

  /** Returns the matrix, the table of places and the trace, as far as the scenario names them. */
  public static List<Path> tables(String file, MeshScenario scenario) {
    MeshFiles files = of(file, warning -> {});
    return Stream.of(scenario.latencies().file(), scenario.places(), scenario.workload().trace())
        .filter(name -> !name.isEmpty())
        .map(files::path)
        .toList();
  }

  private static MeshFiles of(String file, Consumer<String> warn) {
    Path path = Path.of(file);
    return new MeshFiles(Files.exists(path) ? path : null, warn);
  }

  /** Checks a scenario against the contents of its files. */
  public static MeshWorld world(String file, MeshScenario scenario, MeshInputs inputs) {
    try {
      return new MeshWorld(scenario, inputs);
    } catch (IllegalArgumentException e) {
      throw new InputException(file + ": " + e.getMessage(), e);
    }
  }

  private static @Nullable TimeScale unit(String word) {
    return word.isEmpty() ? null : TimeScale.parse(word);
  }

  private Path path(String name) {
    return scenarioFile == null ? Path.of(name) : scenarioFile.resolveSibling(name);
  }

  private List<SiteSetup> places(String name) throws IOException {
    return PlaceFile.demand(path(name), null, warn).stream().map(MeshFiles::site).toList();
  }

  private static SiteSetup site(PlaceFile.Place place) {
    Position at = place.position();
    return new SiteSetup(
        place.name(),
        at == null ? List.of() : List.of(at.latitude(), at.longitude()),
        place.tier(),
        place.region(),
        place.amount(),
        null,
        null,
        Duration.ZERO);
  }

  /** Reads the texts of a scenario's policy documents. */
  public static List<SimulatedPolicy.Text> documents(String file, MeshScenario scenario)
      throws IOException {
    MeshFiles files = of(file, warning -> {});
    List<SimulatedPolicy.Text> texts = new ArrayList<>();
    for (String entry : scenario.policy()) {
      texts.add(
          entry.contains("\n")
              ? new SimulatedPolicy.Text(file + ", policy", entry)
              : files.text(entry));
    }
    return texts;
  }

  /** Checks policy documents as {@code rhizome apply} does. */
  public static SimulatedPolicy policy(List<SimulatedPolicy.Text> texts, Consumer<String> warn) {
    return ServiceLoader.load(SimulatedPolicy.Reader.class)
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("the node's classes are not in this build"))
        .read(texts, warn);
  }

  /** Reads a file of documents if it exists, and otherwise the built-in one of that name. */
  private SimulatedPolicy.Text text(String name) throws IOException {
    Path path = path(name);
    if (!Files.exists(path)) {
      try (InputStream in = MeshFiles.class.getResourceAsStream("/scenarios/policy/" + name)) {
        if (in != null) {
          return new SimulatedPolicy.Text(
              name, new String(in.readAllBytes(), StandardCharsets.UTF_8));
        }
      }
    }
    return new SimulatedPolicy.Text(path.toString(), TextFiles.read(path));
  }
}
