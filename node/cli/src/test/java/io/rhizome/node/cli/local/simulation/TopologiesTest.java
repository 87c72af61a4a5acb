// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.simulator.cli.input.MeshFiles;
import io.rhizome.simulator.cli.plan.PlanTool;
import io.rhizome.simulator.mesh.MeshLayout;
import io.rhizome.simulator.mesh.MeshResult;
import io.rhizome.simulator.mesh.MeshRun;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.mesh.RequestResult;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class TopologiesTest {
  private static String builtIn(String name) throws IOException {
    try (InputStream in = MeshRun.class.getResourceAsStream("/scenarios/" + name + ".yaml")) {
      return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static MeshWorld load(String file, String text) throws IOException {
    return MeshFiles.load(file, text, note -> assertThat(note).startsWith("read "));
  }

  @ParameterizedTest
  @ValueSource(strings = {"hierarchy", "mesh"})
  void differsFromTheHubOnlyInItsPolicy(String name) throws IOException {
    String own = "(?m)^(name|about|policy):.*$";

    assertThat(builtIn(name).replaceAll(own, "")).isEqualTo(builtIn("hub").replaceAll(own, ""));
  }

  @ParameterizedTest
  @CsvSource({"hub, 0, 0", "hierarchy, 0.95, 1", "mesh, 0.95, 1"})
  void answersWhileTheHubIsCutUnlessItIsTheOnlyHolder(String name, double least, double most)
      throws IOException {
    MeshResult result = MeshRun.run(load(name, builtIn(name).replace("rate: 60", "rate: 3")), 1);

    assertThat(result.answeredShare(request -> minute(request) == 0)).isEqualTo(1);
    assertThat(result.answeredShare(r -> minute(r) == 5 && r.arrivedNanos() < 355e9))
        .isBetween(least, most);
  }

  private static long minute(RequestResult request) {
    return Duration.ofNanos(request.arrivedNanos()).toMinutes();
  }

  @Test
  void sendsEveryRequestThroughTheProxy() throws IOException {
    MeshResult result =
        MeshRun.run(load("proxy", builtIn("proxy").replace("3m", "30s").replace("90s", "0s")), 1);

    assertThat(result.requests())
        .isNotEmpty()
        .allMatch(request -> request.hops() == (request.node().equals("virginia-1") ? 0 : 1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void runsTheScenarioOfAPlan(boolean measured, @TempDir Path directory) throws IOException {
    Path places = directory.resolve("places.csv");
    Files.writeString(places, "name,lat,lon,weight,price\nParis,49,2,9,1\nSão Paulo,-23,-46,1,1\n");
    Path matrix =
        Files.writeString(directory.resolve("m.csv"), "from,to,rtt_ms\nParis,São Paulo,200\n");
    List<String> words = new ArrayList<>(List.of("sites", "--budget=2", "--out=" + directory));
    words.addAll(List.of("--demand=" + places, "--candidates=" + places));
    words.addAll(measured ? List.of("--latencies=" + matrix) : List.of());
    PrintWriter quiet = new PrintWriter(new StringWriter());

    assertThat(new PlanTool().run(quiet, quiet, words.toArray(String[]::new))).isZero();

    Path file = directory.resolve("scenario.yaml");
    MeshWorld world = load(file.toString(), Files.readString(file));
    List<MeshLayout.Location> sites = world.layout().sites();
    assertThat(sites).map(site -> site.setup().users()).containsExactly(90.0, 10.0);
    assertThat(world.layout().rttNanos(sites.get(0), sites.get(1)) / 1_000_000)
        .isBetween(measured ? 200L : 135L, measured ? 200L : 150L);
    assertThat(MeshRun.run(world, 1).answeredShare(request -> true)).isEqualTo(1);
  }
}
