// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MeshComparisonTest {
  private static final String SCENARIO =
      """
      kind: mesh
      name: "=two <b>"
      duration: 10s
      warmUp: 30s
      sites: [{name: near}, {name: far, users: 0}]
      models: [{name: m, size: 1MB, service: 10ms}]
      workload: {rate: 5}
      policy:
        - |
          kind: Placement
          name: all
          spec: {model: m, replicas: {min: 2}}
      """;

  @TempDir Path directory;

  private SimOutput run(String options) throws IOException {
    Path file = Files.writeString(directory.resolve("two.yaml"), SCENARIO);
    return SimOutput.of((file + " " + options).split(" ", -1));
  }

  @Test
  void pairsSeedsWithinEachSweptValueAndReplaysAnyRun() throws IOException {
    String options =
        "--router hot_cold --router random --sweep latencies.rtt=20ms,200ms --seeds 1..2 --json";
    SimOutput output = run(options + " --threads 3");

    List<JsonNode> lines = output.json();
    assertThat(lines).as(output.err()).hasSize(8 + 4);
    assertThat(lines.get(3).get("requests")).isEqualTo(lines.get(2).get("requests"));
    double beyond =
        (p99(lines.get(3)) - p99(lines.get(2)) + p99(lines.get(7)) - p99(lines.get(6))) / 2;
    assertThat(lines.get(11).at("/p99_beyond_first_ms/mean").asDouble())
        .isCloseTo(beyond, within(1e-9))
        .isGreaterThan(100);
    assertThat(run(options + " --threads 1").out()).isEqualTo(output.out());
    String replay = lines.get(7).get("replay").asText().substring("rhizome sim run ".length());
    // A path of Windows is quoted.
    assertThat(SimOutput.of(replay.replace("'", "").split(" ", -1)).out())
        .startsWith("hash " + lines.get(7).get("hash").asText());
  }

  private static double p99(JsonNode run) {
    return run.get("p99_ms").asDouble();
  }

  @Test
  void sweepsFieldsOfDocumentsAndParametersOfRouters() throws IOException {
    SimOutput output =
        run(
            "--router prequal --sweep router.probes=2 --sweep Placement/all.replicas.min=1,2 --json");

    List<JsonNode> lines = output.json();
    assertThat(lines).as(output.err()).hasSize(4);
    assertThat(lines.get(1).get("replay").asText())
        .endsWith("--router prequal:probes=2 --set Placement/all.replicas.min=2 --seeds 1");
    assertThat(lines.get(0).get("hash")).isNotEqualTo(lines.get(1).get("hash"));
  }

  @Test
  void writesTidyFilesAndAPageInWhichUsersTextStaysText() throws IOException {
    Path page = directory.resolve("new/plots.html");
    SimOutput output =
        run("--sweep models.m.service=5ms,50ms --json --csv " + directory + " --html " + page);

    List<String> requests = Files.readAllLines(directory.resolve("requests.csv"));
    assertThat(requests).hasSize(1 + 2 * output.json().get(0).get("requests").asInt());
    assertThat(requests.get(0))
        .startsWith("scenario,router,placement,models.m.service,seed,")
        .contains(",node,site,hops,bytes,");
    assertThat(requests.get(1))
        .startsWith("'=two <b>,,,5ms,1,0,")
        .endsWith(",answered,,near,0,near,,0");
    assertThat(Files.readAllLines(directory.resolve("runs.csv"))).hasSize(3);
    assertThat(Files.readString(directory.resolve("links.csv"))).contains(",near,far,");
    assertThat(Files.readString(directory.resolve("summary.csv"))).contains(",between_sites_mb,");
    assertThat(directory.resolve("mean_ms.svg"))
        .content()
        .contains("xmlns=", "models.m.service (ms)");
    assertThat(Files.readString(page))
        .contains("<svg", "=two &lt;b&gt;")
        .doesNotContain("<b>", "NaN", "http", "<script");
  }

  @Test
  void plotsOfOneSweptValueNameIt() throws IOException {
    run("--sweep models.m.service=5ms,50ms --csv " + directory);

    for (String plot : List.of("distribution", "course_answered", "course_p50")) {
      assertThat(directory.resolve(plot + "-1.svg"))
          .content()
          .contains(">With models.m.service=5ms<");
      assertThat(directory.resolve(plot + "-2.svg"))
          .content()
          .contains(">With models.m.service=50ms<");
    }
  }

  @Test
  void aTraceWithCoarseTimesIsDrawnAsALine() throws IOException {
    SimOutput output = runTrace("--csv " + directory);

    assertThat(output.status()).as(output.err()).isZero();
    for (String plot : List.of("course_answered.svg", "course_p50.svg")) {
      // Only markers have a title.
      assertThat(directory.resolve(plot))
          .content()
          .contains("fill-opacity")
          .doesNotContain("<title>");
    }
  }

  @Test
  void aWarmUpBeyondTheTraceIsRefusedWithBothDurations() throws IOException {
    assertThat(runTrace("--set workload.warmUp=1m").err())
        .contains("workload.warmUp: 60 s is longer than the trace, which lasts 9 s; shorten it");
    assertThat(runTrace("--set workload.warmUp=5s --set workload.speed=2").err())
        .contains("5 s is longer than the trace, which lasts 4.5 s at workload.speed 2;");
  }

  private SimOutput runTrace(String options) throws IOException {
    Files.writeString(directory.resolve("trace.csv"), "time_s\n0\n3\n6\n9\n");
    Path file =
        Files.writeString(
            directory.resolve("traced.yaml"), SCENARIO.replace("rate: 5", "trace: trace.csv"));
    return SimOutput.of((file + " " + options).split(" ", -1));
  }

  @Test
  void percentagesOfTwoSeedsStayOnAnAxisUpTo100() throws IOException {
    SimOutput output =
        run("--set workload.rate=20 --set workload.deadline=15ms --seeds 1..2 --csv " + directory);

    assertThat(output.status()).as(output.err()).isZero();
    assertThat(directory.resolve("course_answered.svg"))
        .content()
        .contains(">80<", ">100<")
        .doesNotContain(">200<");
  }

  @Test
  void refusesToOverwriteAnInputWithResults() throws IOException {
    Path matrix = Files.writeString(directory.resolve("links.csv"), "from,to,rtt\nnear,far,20");

    SimOutput output = run("--set latencies=links.csv --csv " + directory);

    assertThat(output.status()).isOne();
    assertThat(output.err()).contains("would overwrite the input " + matrix);
    assertThat(matrix).hasContent("from,to,rtt\nnear,far,20");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "--sweep workload.rat=1,2|did you mean 'workload.rate'",
        "--sweep workload.rate=1,fast|workload.rate=fast",
        "--sweep workload.rate=1,,2|empty or repeated",
        "--sweep workload.rate|needs a field and a value",
        "--set models.x.size=1MB|no item 'x'",
        "--set duration.x=1|single value",
        "--set Placement/al.replicas.min=1|there are [Placement/all]",
        "--set Placement/all.replicas.min=-1|spec.replicas.min",
        "--set router.probes=1|add --router NAME",
        "--router omniscient|is for scenarios of kind routing",
        "--placement mine|there is no placement rule 'mine'",
        "--plugin absent.jar|absent.jar: no such file",
        "--seeds 1..999999999|fewer --seeds",
        "--label p99_ms=Tail|add --csv DIR or --html FILE",
        "--label p98_ms=Tail --html unused.html|names nothing in the plots",
        "--threads 0|at least 1",
        "slow-half|two kinds"
      })
  void refusesBadOptionsBeforeAnyRun(String options, String message) throws IOException {
    SimOutput output = run(options);

    assertThat(output.status()).isPositive();
    assertThat(output.out()).isEmpty();
    assertThat(output.err()).startsWith("rhizome: ").contains(message);
  }
}
