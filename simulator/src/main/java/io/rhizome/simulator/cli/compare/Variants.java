// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.scheduler.routers.Routers;
import io.rhizome.simulator.agent.Agent;
import io.rhizome.simulator.cli.input.InputFiles;
import io.rhizome.simulator.cli.input.MeshFiles;
import io.rhizome.simulator.data.RunTimes;
import io.rhizome.simulator.hop.NextHopSource;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.mesh.NamedChoices;
import io.rhizome.simulator.scenario.AnyScenario;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.simulator.scenario.RoutingScenario;
import io.rhizome.simulator.scenario.ScenarioReader;
import io.rhizome.text.InputException;
import io.rhizome.text.YamlDocument;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Expands a comparison into its variants, and checks each of them before any runs. */
public final class Variants {
  /** More variants than a table or a plot can show. */
  private static final int MAX_VARIANTS = 1_000;

  private static final String ROUTER = "router.";
  private static final String PLACEMENT = "placement.";
  private static final String NEXT_HOP = "next-hop.";

  private final Comparison asked;
  private final MeshFiles files;
  private final NamedChoices choices = new NamedChoices();
  private final Provenance provenance = new Provenance();
  private final Consumer<String> warn;
  private final @Nullable Path csv;

  private Variants(Comparison asked, @Nullable Path csv, Consumer<String> warn) {
    this.asked = asked;
    this.csv = csv;
    this.warn = warn;
    files = new MeshFiles(warn);
  }

  /**
   * Returns the variants. Those with the same swept values follow each other.
   *
   * @param csv the directory for CSV files; null for none
   * @throws InputException if a file, or a value for one of its fields, is invalid
   * @throws IllegalArgumentException if an option is invalid
   */
  public static List<Variant> of(Comparison asked, @Nullable Path csv, Consumer<String> warn)
      throws IOException {
    return new Variants(asked, csv, warn).expand();
  }

  private List<Variant> expand() throws IOException {
    requireDistinct("--router", asked.routers());
    asked.routers().forEach(this::refuseNextHopRouter);
    requireDistinct("--placement", asked.placements());
    requireDistinct("--next-hop", asked.nextHops());
    requireDistinct(
        "--set and --sweep",
        Stream.concat(asked.settings().stream(), asked.sweeps().stream())
            .map(Sweep::path)
            .toList());
    List<Variant> variants = new ArrayList<>();
    for (Map<String, String> point : points()) {
      for (String file : asked.scenarios().keySet()) {
        for (String router : orEmpty(asked.routers())) {
          for (String placement : orEmpty(asked.placements())) {
            for (String nextHop : orEmpty(asked.nextHops())) {
              variants.add(variant(file, router, placement, nextHop, point));
            }
          }
        }
      }
    }
    if (variants.stream().map(each -> each.runner() instanceof RoutingRunner).distinct().count()
        > 1) {
      throw new IllegalArgumentException(
          "scenarios of two kinds cannot be compared; run them apart");
    }
    return variants;
  }

  private void refuseNextHopRouter(String router) {
    String name = router.split(":", 2)[0];
    if (NextHopSource.createBuiltIn(name).isPresent() && !choices.hasRouter(name)) {
      throw new IllegalArgumentException(
          "--router: %s chooses next hops, not holders; write --next-hop %s, or name the jar of your own router with --plugin"
              .formatted(name, router));
    }
  }

  private static List<String> orEmpty(List<String> names) {
    return names.isEmpty() ? List.of("") : names;
  }

  private static void requireDistinct(String option, List<String> words) {
    for (String word : words) {
      if (Collections.frequency(words, word) > 1) {
        throw new IllegalArgumentException(option + ": '" + word + "' is given twice");
      }
    }
  }

  private List<Map<String, String>> points() {
    double count =
        (double) asked.scenarios().size()
            * orEmpty(asked.routers()).size()
            * orEmpty(asked.placements()).size()
            * orEmpty(asked.nextHops()).size();
    for (Sweep sweep : asked.sweeps()) {
      count *= sweep.values().size();
    }
    if (count > MAX_VARIANTS) {
      throw new IllegalArgumentException(
          "these are %.0f variants, and the limit is %d; sweep fewer values"
              .formatted(count, MAX_VARIANTS));
    }
    List<Map<String, String>> points = List.of(new LinkedHashMap<>());
    for (Sweep sweep : asked.sweeps()) {
      List<Map<String, String>> longer = new ArrayList<>();
      for (Map<String, String> point : points) {
        for (String value : sweep.values()) {
          Map<String, String> next = new LinkedHashMap<>(point);
          next.put(sweep.path(), value);
          longer.add(next);
        }
      }
      points = longer;
    }
    return points;
  }

  private Variant variant(
      String file, String router, String placement, String nextHop, Map<String, String> point)
      throws IOException {
    Map<String, String> fields = new LinkedHashMap<>();
    asked.settings().forEach(setting -> fields.put(setting.path(), setting.values().get(0)));
    fields.putAll(point);
    String fullRouter = takeParameters(router, ROUTER, asked.routers(), fields);
    String fullPlacement = takeParameters(placement, PLACEMENT, asked.placements(), fields);
    String fullNextHop = takeParameters(nextHop, NEXT_HOP, asked.nextHops(), fields);
    List<String> arguments = new ArrayList<>(List.of(file));
    asked.plugins().forEach(jar -> addOption(arguments, "--plugin", jar.toString()));
    addOption(arguments, "--router", fullRouter);
    Agent.Source agent = asked.agents().find(fullRouter).orElse(null);
    addOption(arguments, "--next-hop", fullNextHop);
    if (agent != null || asked.agents().findNextHops(fullNextHop).isPresent()) {
      arguments.addAll(asked.agents().replayArguments());
    }
    addOption(arguments, "--placement", fullPlacement);
    fields.forEach((path, value) -> addOption(arguments, "--set", path + "=" + value));
    try {
      YamlDocument yaml = edit(file, fields);
      AnyScenario scenario = ScenarioReader.read(yaml);
      String name = scenarioName(file, scenario);
      Variant.Runner runner;
      String shownRouter = router;
      if (scenario instanceof MeshScenario mesh) {
        requireSpared(MeshFiles.tables(file, mesh));
        MeshWorld world =
            files.world(file, yaml, mesh, MeshRunner.documents(file, mesh, fullPlacement, fields));
        requireSupplied(router, world.hasEngine(), false);
        shownRouter = nextHop.isEmpty() ? router : (router + " via " + nextHop).strip();
        runner =
            new MeshRunner(
                world,
                () -> choices.find(agent == null ? fullRouter : "", fullPlacement, warn),
                agent,
                nextHops(fullNextHop),
                warn);
      } else if (scenario instanceof RoutingScenario routing
          && placement.isEmpty()
          && nextHop.isEmpty()
          && fields.keySet().stream().noneMatch(FieldEdits::isOfDocument)) {
        shownRouter = router.isEmpty() ? RoutingRunner.DEFAULT_ROUTER : router;
        requireSpared(List.of(MeshFiles.path(file, routing.distribution().file())));
        requireSupplied(router, false, routing.keys() != null);
        RunTimes runTimes = files.runTimes(file, routing.distribution(), routing.service());
        runner =
            new RoutingRunner(
                routing, runTimes, router.isEmpty() ? shownRouter : fullRouter, agent, csv);
      } else {
        throw new IllegalArgumentException(file + " must be of kind mesh for these options");
      }
      String arm = String.join(" ", shownRouter, placement).strip();
      arm = asked.scenarios().size() > 1 || arm.isEmpty() ? (name + " " + arm).strip() : arm;
      return new Variant(
          arm,
          name,
          shownRouter,
          placement,
          point,
          arguments,
          digestInputs(file, scenario, arguments),
          runner);
    } catch (InputException e) {
      throw fields.isEmpty() ? e : new InputException("with " + fields + ": " + e.getMessage(), e);
    }
  }

  /** Refuses a router that would lack its input, and so decide as another does. */
  private static void requireSupplied(String router, boolean engines, boolean keys) {
    String name = router.split(":", 2)[0];
    if (name.equals(Routers.ENGINE_DEFAULT) && !engines) {
      throw new IllegalArgumentException(
          "--router: first_finish needs the forecasts of engines; use a scenario of kind mesh with a model that has an engine, or the router first_token");
    }
    if (name.equals("ring_hash") && !keys) {
      throw new IllegalArgumentException(
          "--router: ring_hash needs affinity keys; use a scenario of kind routing with keys, such as hot-keys");
    }
  }

  private Map<String, String> digestInputs(
      String file, AnyScenario scenario, List<String> arguments) throws IOException {
    List<Path> paths = new ArrayList<>(List.of(Path.of(file)));
    paths.addAll(asked.plugins());
    arguments.stream()
        .map(word -> word.split(":", 2)[0])
        .filter(word -> word.endsWith(".py"))
        .forEach(program -> paths.add(Path.of(program)));
    if (scenario instanceof MeshScenario mesh) {
      paths.addAll(MeshFiles.tables(file, mesh));
      mesh.policy().stream()
          .filter(entry -> !entry.contains("\n"))
          .forEach(entry -> paths.add(MeshFiles.path(file, entry)));
    } else if (scenario instanceof RoutingScenario routing) {
      paths.add(MeshFiles.path(file, routing.distribution().file()));
    }
    Map<String, String> inputs = new LinkedHashMap<>();
    inputs.put(file, Provenance.digestText(Objects.requireNonNull(asked.scenarios().get(file))));
    for (Path path : paths) {
      provenance.addFile(inputs, path);
    }
    return inputs;
  }

  private @Nullable LongFunction<NextHopSource> nextHops(String selection) {
    if (selection.isEmpty() || selection.equals(NamedChoices.DEFAULT)) {
      return null;
    }
    return asked
        .agents()
        .findNextHops(selection)
        .orElseGet(() -> {
          NextHopSource source = NextHopSource.find(selection);
          return seed -> source;
        });
  }

  private void requireSpared(List<Path> inputs) throws IOException {
    if (csv != null) {
      for (Path input : inputs) {
        InputFiles.requireSpared(input, "--csv", csv, RunFiles.OF_MESH);
      }
    }
  }

  private YamlDocument edit(String file, Map<String, String> fields) {
    YamlDocument yaml =
        YamlDocument.parse(file, Objects.requireNonNull(asked.scenarios().get(file)));
    fields.forEach((path, value) -> {
      if (!FieldEdits.isOfDocument(path)) {
        FieldEdits.setInScenario(yaml.root(), path, value);
      }
    });
    return yaml;
  }

  /** Returns the scenario's name, or its file if another scenario has the same name. */
  private String scenarioName(String file, AnyScenario scenario) {
    boolean shared =
        asked.scenarios().entrySet().stream()
            .filter(other -> !other.getKey().equals(file))
            .map(other -> ScenarioReader.read(other.getKey(), other.getValue()).name())
            .anyMatch(scenario.name()::equals);
    return shared ? file : scenario.name();
  }

  /** Moves the fields with a prefix to the parameters of a router or a placement rule. */
  private static String takeParameters(
      String selection, String prefix, List<String> all, Map<String, String> fields) {
    StringBuilder full = new StringBuilder(selection);
    for (String path : List.copyOf(fields.keySet())) {
      if (path.startsWith(prefix)) {
        if (all.stream().allMatch(NamedChoices.DEFAULT::equals)) {
          throw new IllegalArgumentException(
              "%s needs a name to apply to; add --%s NAME"
                  .formatted(path, prefix.replace(".", "")));
        }
        String parameter = path.substring(prefix.length()) + "=" + fields.remove(path);
        if (!selection.equals(NamedChoices.DEFAULT)) {
          full.append(full.indexOf(":") < 0 ? ':' : ',').append(parameter);
        }
      }
    }
    return full.toString();
  }

  private static void addOption(List<String> arguments, String option, String value) {
    if (!value.isEmpty()) {
      arguments.addAll(List.of(option, value));
    }
  }
}
