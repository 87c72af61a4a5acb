// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.research;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.bench.Readings;
import io.rhizome.simulator.cli.input.MeshFiles;
import io.rhizome.simulator.mesh.LinkTotal;
import io.rhizome.simulator.mesh.MeshResult;
import io.rhizome.simulator.mesh.MeshRun;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.mesh.RequestResult;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Runs mesh scenarios in a process with the classes and the default heap of {@code rhizome sim}.
 * The process prints one line of readings for each run.
 */
public final class ScenarioProcess {
  private static final Duration LIMIT = Duration.ofMinutes(30);
  private static final JsonMapper JSON = new JsonMapper();
  private static final String PREFIX = "readings ";

  private ScenarioProcess() {}

  /** Returns the text of a built-in scenario, or of a file such as {@code policy/hub-policy}. */
  public static String builtIn(String name) throws IOException {
    try (InputStream in = MeshRun.class.getResourceAsStream("/scenarios/" + name + ".yaml")) {
      return new String(Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** Runs each scenario once, and returns the readings in the same order. */
  public static List<Readings> run(Checkout checkout, long seed, List<String> scenarios)
      throws IOException, InterruptedException {
    Path lib = checkout.root().resolve("node/daemon/target/rhizome/lib");
    List<String> words = new ArrayList<>();
    words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    words.addAll(List.of("-Xmx4g", "-XX:+UseSerialGC", "-cp"));
    words.add(lib + "/*" + File.pathSeparator + System.getProperty("java.class.path"));
    words.addAll(List.of(ScenarioProcess.class.getName(), String.valueOf(seed)));
    words.addAll(scenarios);
    List<Readings> all = new ArrayList<>();
    String out = Command.run(checkout.root(), LIMIT, words).orThrow().out();
    for (String line : out.lines().filter(each -> each.startsWith(PREFIX)).toList()) {
      Readings readings = new Readings();
      JSON.readTree(line.substring(PREFIX.length()))
          .properties()
          .forEach(field -> readings.with(field.getKey(), field.getValue().asDouble()));
      all.add(readings);
    }
    return all;
  }

  /** Takes a seed, and then the text of each scenario. */
  public static void main(String[] args) throws IOException {
    for (String text : List.of(args).subList(1, args.length)) {
      long began = System.nanoTime();
      MeshWorld world = MeshFiles.load("scenario", text, System.err::println);
      long seed = Long.parseLong(args[0]);
      MeshResult result = MeshRun.run(world, seed);
      Readings readings =
          world.scenario().graph() == null
              ? read(world, result)
              : GraphReadings.of(world, seed, result);
      double seconds = (System.nanoTime() - began) / 1e9;
      readings.with("speedup", world.duration().toSeconds() / seconds).with("seconds", seconds);
      System.out.println(PREFIX + JSON.writeValueAsString(readings.values()));
    }
  }

  private static Readings read(MeshWorld world, MeshResult result) {

    Readings readings =
        new Readings()
            .with("requests", result.requests().size())
            .with("answered", result.answeredShare(request -> true))
            .with("p50_ms", result.millis(RequestResult::latencyNanos, 0.5))
            .with("p99_ms", result.millis(RequestResult::latencyNanos, 0.99))
            .with("mb", result.bytes() / 1e6)
            .with("cost", result.cost());
    world.scenario().sites().forEach(site -> readSite(site.name(), result, readings));
    return readings;
  }

  private static void readSite(String site, MeshResult result, Readings readings) {
    MeshResult entered = select(result, request -> request.entrySite().equals(site));
    long bytes =
        result.links().stream()
            .filter(link -> link.from().equals(site) || link.to().equals(site))
            .mapToLong(LinkTotal::bytes)
            .sum();
    readings.with(site + "_p50_ms", entered.millis(RequestResult::latencyNanos, 0.5));
    readings.with(site + "_mb", bytes / 1e6);
  }

  private static MeshResult select(MeshResult result, Predicate<RequestResult> which) {
    return MeshResult.of(result.requests().stream().filter(which).toList());
  }
}
