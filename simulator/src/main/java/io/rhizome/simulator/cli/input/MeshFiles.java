// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.LatencyMatrix;
import io.rhizome.simulator.data.Position;
import io.rhizome.simulator.data.RecordedRequest;
import io.rhizome.simulator.data.RunTimes;
import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.mesh.MeshInputs;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.mesh.SimulatedPolicy;
import io.rhizome.simulator.mesh.TraceCoverage;
import io.rhizome.simulator.mesh.UnknownNameException;
import io.rhizome.simulator.scenario.Distribution;
import io.rhizome.simulator.scenario.GraphSetup;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.simulator.scenario.ModelSetup;
import io.rhizome.simulator.scenario.ScenarioReader;
import io.rhizome.simulator.scenario.SiteSetup;
import io.rhizome.simulator.scenario.WorkloadSetup;
import io.rhizome.text.InputException;
import io.rhizome.text.TextFiles;
import io.rhizome.text.YamlDocument;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the files that scenarios name, each only once, and tells the user what a scenario takes
 * from them. Not thread-safe.
 */
public final class MeshFiles {
  private final Consumer<String> tell;
  private final Map<List<?>, Loaded<List<LatencyMatrix>>> matrices = new LinkedHashMap<>();
  private final Map<List<?>, Loaded<List<PlaceFile.Place>>> places = new LinkedHashMap<>();
  private final Map<List<?>, Loaded<List<RecordedRequest>>> traces = new LinkedHashMap<>();
  private final Map<List<?>, Loaded<RunTimes>> samples = new LinkedHashMap<>();
  private final Map<List<?>, Loaded<Graph>> graphs = new LinkedHashMap<>();

  private interface Reader<T> {
    Loaded<T> read() throws IOException;
  }

  /** {@code tell} gets warnings and a summary of each file, again for each scenario. */
  public MeshFiles(Consumer<String> tell) {
    this.tell = tell;
  }

  /**
   * Reads the text, the files and the policy of one mesh scenario, and checks them against it.
   *
   * @param file the scenario's file, to which its paths are relative, or a built-in scenario's name
   * @throws InputException naming the file, the line and the field
   */
  public static MeshWorld load(String file, String text, Consumer<String> tell) throws IOException {
    YamlDocument yaml = YamlDocument.parse(file, text);
    MeshScenario scenario = (MeshScenario) ScenarioReader.read(yaml);
    return new MeshFiles(tell).world(file, yaml, scenario, documents(file, scenario));
  }

  /** Like {@link #load}, with documents that the caller may have changed. */
  public MeshWorld world(
      String file, YamlDocument yaml, MeshScenario scenario, List<SimulatedPolicy.Text> documents)
      throws IOException {
    Loaded<List<LatencyMatrix>> latencies = latencies(file, scenario.latencies());
    Loaded<List<RecordedRequest>> trace = trace(file, scenario.workload());
    Map<String, RunTimes> runTimes = new LinkedHashMap<>();
    for (ModelSetup model : scenario.models()) {
      runTimes.put(model.name(), runTimes(file, model.distribution(), model.service()));
    }
    List<Loaded<Graph>> graphFiles = graphs(file, scenario.graph());
    Graph.Builder graph = new Graph.Builder();
    graphFiles.forEach(each -> graph.addAll(each.tell(tell)));
    MeshInputs inputs =
        new MeshInputs(
            latencies == null ? List.of() : latencies.contents(),
            graph.build(),
            places(file, scenario.places()),
            trace == null ? List.of() : trace.contents(),
            runTimes,
            policy(documents),
            message -> locate(yaml, message));
    MeshWorld world;
    try {
      world = new MeshWorld(scenario, inputs);
    } catch (InputException e) {
      throw e;
    } catch (UnknownNameException e) {
      Stream<? extends Loaded<?>> sources =
          switch (e.source()) {
            case TRACE -> Stream.ofNullable(trace);
            case GRAPH_FILE -> graphFiles.stream();
            case SCENARIO -> Stream.empty();
          };
      String use =
          sources
              .flatMap(each -> each.summary().firstUse(e.name()).stream())
              .findFirst()
              .map(at -> " (first used in " + at + ")")
              .orElse("");
      throw new InputException(locate(yaml, String.valueOf(e.getMessage())) + use, e);
    } catch (IllegalArgumentException e) {
      throw new InputException(locate(yaml, String.valueOf(e.getMessage())), e);
    }
    UnusedFields.check(yaml, world);
    if (latencies != null) {
      describeLatencies(world, latencies.summary().copy());
    }
    if (trace != null) {
      describeTrace(world, path(file, scenario.workload().trace()), trace.summary().copy());
    }
    return world;
  }

  /**
   * Puts the file and the line before a message that starts with a field, such as {@code a[1].b}.
   */
  private static String locate(YamlDocument yaml, String message) {
    String field = message.split("[:, ]", 2)[0];
    return yaml.at("/" + field.replace("]", "").replaceAll("[.\\[]", "/")) + message;
  }

  private static <T> Loaded<T> once(Map<List<?>, Loaded<T>> known, List<?> key, Reader<T> reader)
      throws IOException {
    Loaded<T> loaded = known.get(key);
    if (loaded == null) {
      loaded = reader.read();
      known.put(key, loaded);
    }
    return loaded;
  }

  private @Nullable Loaded<List<LatencyMatrix>> latencies(String file, MeshScenario.Latencies setup)
      throws IOException {
    List<Path> files = paths(file, setup.file());
    return files.isEmpty()
        ? null
        : once(
            matrices,
            List.of(files, setup.unit()),
            () -> MatrixSeries.read(files, unit(setup.unit()), tell));
  }

  private @Nullable Loaded<List<RecordedRequest>> trace(String file, WorkloadSetup setup)
      throws IOException {
    Path path = path(file, setup.trace());
    return setup.trace().isEmpty()
        ? null
        : once(
            traces,
            List.of(path, setup.unit(), setup.columns()),
            () -> TraceFile.read(path, unit(setup.unit()), setup.columns(), tell));
  }

  private List<Loaded<Graph>> graphs(String file, @Nullable GraphSetup setup) throws IOException {
    List<Loaded<Graph>> all = new ArrayList<>();
    if (setup != null && !setup.file().isEmpty()) {
      Path path = path(file, setup.file());
      all.add(once(graphs, List.of(path), () -> GraphFile.links(path, tell)));
    }
    if (setup != null && !setup.contacts().isEmpty()) {
      Path path = path(file, setup.contacts());
      all.add(once(graphs, List.of(path, "contacts"), () -> GraphFile.contacts(path, tell)));
    }
    if (setup != null && !setup.positions().isEmpty()) {
      Path path = path(file, setup.positions());
      all.add(
          once(
              graphs,
              List.of(path, setup.range()),
              () -> GraphFile.positions(path, setup.range(), tell)));
    }
    return all;
  }

  private List<SiteSetup> places(String file, String name) throws IOException {
    Path path = path(file, name);
    return name.isEmpty()
        ? List.of()
        : once(places, List.of(path), () -> PlaceFile.demand(path, null, tell)).tell(tell).stream()
            .map(MeshFiles::site)
            .toList();
  }

  /** Returns a distribution, from its file if it has one. {@code service} is null if not given. */
  public RunTimes runTimes(String file, Distribution setup, @Nullable Duration service)
      throws IOException {
    if (setup.file().isEmpty()) {
      return setup.runTimes();
    }
    Path path = path(file, setup.file());
    Loaded<RunTimes> sample =
        once(
            samples, List.of(path, setup.unit()), () -> RunTimeFile.read(path, unit(setup.unit())));
    FileSummary summary = sample.summary().copy();
    if (service != null) {
      summary.addFact("scaled to the service of " + FileSummary.time((double) service.toNanos()));
    }
    tell.accept(summary.line());
    return sample.contents();
  }

  private void describeLatencies(MeshWorld world, FileSummary summary) {
    MeshScenario.Latencies setup = world.scenario().latencies();
    summary.addFact(world.layout().sites().size() + " places are sites");
    summary.addFact(
        setup.directed() ? "each direction has its own value" : "both directions averaged");
    if (setup.every() != null) {
      int files = world.inputs().matrices().size();
      long periods = (world.duration().toNanos() - 1) / setup.every().toNanos() + 1;
      summary.addFact(
          periods > files
              ? "the duration repeats the files"
              : "the duration reaches " + periods + " files");
    }
    tell.accept(summary.line());
  }

  private void describeTrace(MeshWorld world, Path path, FileSummary summary) {
    TraceCoverage coverage = TraceCoverage.of(world);
    summary.cut(
        coverage.late(),
        "after the duration of " + FileSummary.time((double) world.duration().toNanos()));
    coverage.facts().forEach(summary::addFact);
    tell.accept(summary.line());
    coverage.warnings().forEach(warning -> tell.accept("warning: " + path + ": " + warning));
  }

  /** Returns all tables that the scenario names. */
  public static List<Path> tables(String file, MeshScenario scenario) throws IOException {
    List<Path> tables = new ArrayList<>(paths(file, scenario.latencies().file()));
    Stream.concat(
            Stream.of(scenario.places(), scenario.workload().trace()),
            scenario.models().stream().map(model -> model.distribution().file()))
        .filter(name -> !name.isEmpty())
        .forEach(name -> tables.add(path(file, name)));
    GraphSetup graph = scenario.graph();
    if (graph != null) {
      Stream.of(graph.file(), graph.contacts(), graph.positions())
          .filter(name -> !name.isEmpty())
          .forEach(name -> tables.add(path(file, name)));
    }
    return tables;
  }

  private static @Nullable TimeScale unit(String word) {
    return word.isEmpty() ? null : TimeScale.parse(word);
  }

  /** Resolves a name that the scenario of this file, or this built-in scenario, gives. */
  public static Path path(String file, String name) {
    return Files.exists(Path.of(file)) ? Path.of(file).resolveSibling(name) : Path.of(name);
  }

  /** Returns no file for an empty name, and all matching files for one with a {@code *}. */
  private static List<Path> paths(String file, String name) throws IOException {
    if (!name.contains("*")) {
      return name.isEmpty() ? List.of() : List.of(path(file, name));
    }
    int start = name.lastIndexOf('/', name.indexOf('*')) + 1;
    return MatrixSeries.find(path(file, name.substring(0, start)), name.substring(start));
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
    List<SimulatedPolicy.Text> texts = new ArrayList<>();
    for (String entry : scenario.policy()) {
      texts.add(
          entry.contains("\n")
              ? new SimulatedPolicy.Text(file + ", policy", entry)
              : text(file, entry));
    }
    return texts;
  }

  /** Checks policy documents as {@code rhizome apply} does. */
  private SimulatedPolicy policy(List<SimulatedPolicy.Text> texts) {
    return ServiceLoader.load(SimulatedPolicy.Reader.class)
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("the node's classes are not in this build"))
        .read(texts, tell);
  }

  /** Reads a file of documents if it exists, and otherwise the built-in one of that name. */
  private static SimulatedPolicy.Text text(String file, String name) throws IOException {
    Path path = path(file, name);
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
