// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.scheduler.routers.Routers;
import io.rhizome.simulator.cli.input.MeshFiles;
import io.rhizome.simulator.mesh.LinkTotal;
import io.rhizome.simulator.mesh.MeshChoices;
import io.rhizome.simulator.mesh.MeshResult;
import io.rhizome.simulator.mesh.MeshRun;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.mesh.RequestResult;
import io.rhizome.simulator.mesh.RequestResult.Ending;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class MeshRunTest {
  private static final long SECOND = 1_000_000_000L;

  @TempDir Path directory;
  private final List<String> told = new ArrayList<>();

  private MeshWorld world(String yaml) throws IOException {
    Path file = Files.writeString(directory.resolve("test.yaml"), "kind: mesh\n" + yaml);

    return MeshFiles.load(file.toString(), Files.readString(file), told::add);
  }

  private MeshResult run(String yaml) throws IOException {
    return MeshRun.run(world(yaml), 1);
  }

  private static Predicate<RequestResult> between(long from, long to) {
    return request ->
        request.arrivedNanos() >= from * SECOND && request.arrivedNanos() < to * SECOND;
  }

  private static long count(MeshResult result, Predicate<RequestResult> which) {
    return result.requests().stream().filter(which).count();
  }

  @Test
  void answersAllRequestsOfAScenarioWithOnlyDefaults() throws IOException {
    MeshResult result = run("");

    assertThat(result.requests().size()).isBetween(2_800, 3_200);
    assertThat(result.answeredShare(request -> true)).isEqualTo(1);
    assertThat(result.links()).hasSize(6);
  }

  @Test
  void givesTheSameResultForTheSameSeedOnly() throws IOException {
    MeshWorld world =
        world(
            """
            duration: 40s
            models: [{name: m, size: 8MB}, {name: chat, engine: {}}]
            policy: |
              {kind: Placement, name: m, spec: {model: m, replicas: {min: 2}}}
            timeline: [{at: 5s, crash: a, lasts: 15s}, {at: 9s, loss: {sites: b, share: 5%}}]
            """);

    MeshResult first = MeshRun.run(world, 1);

    assertThat(MeshRun.run(world, 1)).isEqualTo(first);
    assertThat(MeshRun.run(world, 2)).isNotEqualTo(first);
  }

  @Test
  void addsTheRoundTripTheTransferAndTheRun() throws IOException {
    Files.writeString(directory.resolve("rtt.csv"), "from,to,rtt\nnear,far,0.08\n");

    MeshResult result =
        run(
            """
            duration: 100s
            latencies: {file: rtt.csv, unit: s, jitter: 0}
            sites: [{name: near, bandwidth: 8Mbit}, {name: far, tier: hub, users: 0}]
            tiers: {edge: {pricePerGb: 1000}, hub: {pricePerHour: 36}}
            models: [{name: m, constant: true, request: 100KB, holders: hub}]
            workload: {rate: 0.5}
            """);

    assertThat(result.millis(RequestResult::latencyNanos, 0.5))
        .isCloseTo(80 + 106 + 20, within(4.0));
    assertThat(result.requests())
        .allMatch(r -> r.node().equals("far-1") && r.hops() == 1 && r.bytes() > 101_000);
    assertThat(result.computeCost()).isCloseTo(1, within(1e-6));
    LinkTotal up = result.links().get(0);
    assertThat(up.cost()).isCloseTo(up.bytes() / 1e6, within(1e-6));
    assertThat(up.requestBytes()).isGreaterThan(100_000L * result.requests().size());
  }

  @Test
  void obeysARouteWhileTheAllowedSiteIsCut() throws IOException {
    MeshResult result =
        run(
            """
            duration: 2m
            policy: |
              {kind: Site, name: a, spec: {tier: core, region: eu}}
              ---
              {kind: Route, name: eu, spec: {models: "*", tiers: [core]}}
            timeline: [{at: 20s, isolate: a, lasts: 40s}]
            """);

    assertThat(result.requests())
        .filteredOn(RequestResult::isAnswered)
        .allMatch(r -> r.site().equals("a"));
    assertThat(result.answeredShare(between(20, 45).and(r -> !r.entrySite().equals("a")))).isZero();
    assertThat(result.answeredShare(r -> r.entrySite().equals("a"))).isEqualTo(1);
    assertThat(result.answeredShare(between(100, 120))).isEqualTo(1);
  }

  @Test
  void replacesALostCopyWithOneDownload() throws IOException {
    MeshResult result =
        run(
            """
            duration: 2m
            sites: [{name: a, users: 0}, {name: b, users: 0}, {name: c, users: 0}, {name: users, tier: gate}]
            tiers: {gate: {workers: 0}}
            models: [{name: m, size: 50MB, holders: [a, b]}]
            policy: |
              {kind: Placement, name: m, spec: {model: m, replicas: {min: 2, max: 2}}}
            timeline: [{at: 10s, crash: a-1}, {at: 80s, crash: b}]
            """);

    assertThat(result.links().stream().mapToLong(LinkTotal::modelBytes).sum())
        .isBetween(50_000_000L, 56_000_000L);
    assertThat(result.requests()).filteredOn(between(81, 120)).allMatch(r -> r.site().equals("c"));
  }

  @Test
  void sendsNoExpiredRequestsOnceAnOutageEnds() throws IOException {
    MeshResult result =
        run(
            """
            duration: 1m
            sites: [a, {name: b, users: 0}]
            models: [{name: m, request: 100KB, holders: b}]
            workload: {deadline: 1s}
            timeline: [{at: 10s, isolate: a, lasts: 15s}]
            """);

    assertThat(result.links().get(0).requestBytes() / count(result, RequestResult::isAnswered))
        .isBetween(100_000L, 112_000L);
  }

  @Test
  void servesAgainAfterARestart() throws IOException {
    MeshResult result =
        run("duration: 1m\nsites: [a]\ntimeline: [{at: 10s, crash: a, lasts: 10s}]");

    assertThat(result.requests())
        .filteredOn(between(10, 19))
        .allMatch(r -> r.outcome() == Ending.UNAVAILABLE);
    assertThat(result.answeredShare(between(23, 60))).isEqualTo(1);
  }

  @Test
  void keepsConversationsWithTheirCacheUnlessAnotherRouterIsChosen() throws IOException {
    MeshWorld world =
        world("duration: 3m\nmodels: [{name: chat, engine: {}}]\nworkload: {rate: 6}");
    Routers routers = MeshChoices.BUILT_IN.routers();
    MeshChoices random =
        new MeshChoices(routers, () -> routers.create("random", new TreeMap<>()), policy -> policy);

    MeshResult usual = MeshRun.run(world, 1);
    MeshResult scattered = MeshRun.run(world, 1, random, share -> {});

    assertThat(usual.requests()).hasSameSizeAs(scattered.requests());
    assertThat(cachedTokens(usual)).isGreaterThan(cachedTokens(scattered) * 5 / 4);
    assertThat(usual.requests()).allMatch(r -> r.firstTokenNanos() + 4 * SECOND < r.latencyNanos());
  }

  private static long cachedTokens(MeshResult result) {
    return result.requests().stream().mapToLong(RequestResult::cachedTokens).sum();
  }

  @Test
  void takesSitesAndModelsFromATrace() throws IOException {
    Files.writeString(directory.resolve("t.csv"), "time,site,model\n0,rome,x\n4000,oslo,y\n");

    assertThat(run("workload: {trace: t.csv, unit: ms, speed: 2}").requests())
        .map(r -> r.arrivedNanos() + " " + r.entrySite() + " " + r.model() + " " + r.outcome())
        .containsExactly("0 rome x ANSWERED", "2000000000 oslo y ANSWERED");
  }

  @Test
  void namesTheLineOfATraceWithAnUnknownSite() throws IOException {
    Files.writeString(directory.resolve("t.csv"), "time_s,site\n0,rome\n1,roma\n");

    assertThatThrownBy(() -> run("sites: [rome]\nworkload: {trace: t.csv}"))
        .hasMessageContainingAll("test.yaml:3: ", "did you mean 'rome'?", "t.csv:3)");
  }

  @Test
  void usesTheTokensOfATraceOrSaysWhyNot() throws IOException {
    Files.writeString(directory.resolve("t.csv"), "time_s,input_tokens\n0,700\n2,800\n9,900\n");
    String workload = "sites: [a]\nduration: 5s\nworkload: {trace: t.csv, warmUp: 1s}\n";

    assertThat(run(workload + "models: [llama]").requests())
        .map(RequestResult::inputTokens)
        .containsExactly(800);
    var _ = world(workload + "models: [{name: digits, service: 1ms}]");
    assertThat(String.join("\n", told))
        .contains(
            "2 rows used, 1 cut (1 after the duration of 5 s)",
            "1 rows are the warm-up",
            "each answer has the 200",
            "the tokens of 'digits' are ignored");
  }

  @Test
  void followsMatricesAndDelaysOverTimeWithMeasuredRunTimes() throws IOException {
    Files.writeString(directory.resolve("rtt-2.csv"), ",a,b\na,0,20\nb,60,0\n");
    Files.writeString(directory.resolve("rtt-10.csv"), ",a,b\na,0,100\nb,300,0\n");
    Files.writeString(directory.resolve("times.csv"), "runtime_ms\n7\n");

    MeshResult result =
        run(
            """
            duration: 30s
            latencies: {file: rtt-*.csv, every: 10s, directed: true, jitter: 0}
            tiers: {edge: {admission: false}}
            sites: [a, {name: b, users: 0}]
            models: [{name: m, holders: b, distribution: {file: times.csv}}]
            timeline: [{at: 20s, delay: {from: b, by: 30ms}}]
            """);

    assertThat(result.requests())
        .filteredOn(between(1, 9))
        .isNotEmpty()
        .allMatch(r -> r.latencyNanos() / 1_000_000 == 47);
    assertThat(result.requests())
        .filteredOn(between(11, 19))
        .isNotEmpty()
        .allMatch(r -> r.latencyNanos() / 1_000_000 == 207);
    assertThat(result.requests())
        .filteredOn(between(21, 29))
        .isNotEmpty()
        .allMatch(r -> r.latencyNanos() / 1_000_000 == 77);
  }

  @Test
  void generatesBurstsADayAndPopularModels() throws IOException {
    MeshResult bursts = run("duration: 1m\nworkload: {bursts: {lasts: 10s, times: 8}}");
    MeshResult zipf = run("duration: 1m\nmodels: [{name: m, count: 2}]\nworkload: {zipf: 2}");
    MeshResult day =
        run(
            """
            duration: 20s
            sites: [{name: london, at: [51, 0]}, {name: fiji, at: [-18, 178]}]
            workload: {rate: 50, day: {lasts: 1h}}
            """);

    assertThat(count(bursts, between(50, 60))).isBetween(700L, 900L);
    assertThat(count(bursts, between(0, 50))).isBetween(420L, 580L);
    assertThat(count(zipf, r -> r.model().equals("m-2"))).isBetween(85L, 155L);
    assertThat(count(day, r -> r.entrySite().equals("fiji"))).isBetween(420L, 580L);
    assertThat(count(day, r -> r.entrySite().equals("london"))).isBetween(25L, 80L);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          sites: [a, A]                              | 'A' appears twice
          sites: [{name: a, at: [95, 0]}]            | are no position
          sites: [{name: a, at: [1, 0]}, b]          | 'b' has no position
          sites: [{name: a, nodes: 0}]               | no site has a node
          sites: [{name: a, bandwidth: 10MB}]        | is not a bandwidth
          sites: [{nodes: 1}]                        | name is missing
          tiers: {hub: {}}                           | no site has this tier
          tiers: {edge: {speed: NaN}}                | speed must be from
          tiers: {edge: null}                        | tiers
          models: [{name: m, size: big}]             | is not a size
          models: [m, m]                             | 'm' appears twice
          models: ["a b"]                            | name must be
          models: [{name: m, holders: d}]            | no node, site or tier 'd'
          workload: {rat: 1}                         | workload.rate
          workload: {rate: 1e6}                      | lower rate or duration
          workload: {via: d}                         | workload.via: there is no node
          timeline: [{at: 1h, crash: a}]             | timeline[0].at
          timeline: [{at: 1s, cut: [a, a]}]          | test.yaml:2: timeline[0].cut: 'a' has no link to 'a'
          sites: [a, {name: b, nodes: 0}]~timeline: [{at: 1s, crash: b}]     | test.yaml:3: timeline[0].crash: 'b' has no nodes
          tiers: {edge: {workers: 0}}~models: [{name: m, holders: a}] | test.yaml:3: models[0].holders: 'a' has no workers
          models: [{name: m, engine: {}, service: 1s}] | test.yaml:2: models[0].service: has no effect
          workload: {speed: 2}                       | test.yaml:2: workload.speed: has no effect
          workload: {chats: {turns: 2}}              | no model has an engine
          sites: [{name: a, at: [1, 0]}]~latencies: {rtt: 1ms} | test.yaml:3: latencies.rtt: has no effect
          policy: "{kind: Placement, name: p, spec: {model: modle}}\\n" | the scenario has no model 'modle'; did you mean 'model'?
          policy: "{kind: Site, name: rome, spec: {tier: edge, region: r}}\\n" | the scenario has no site 'rome'
          timeline: [{at: 1s}]                       | exactly one of
          timeline: [{at: 1s, cut: [a, d]}]          | timeline[0].cut
          policy: "{kind: Route, name: r, spec: {}}\\n" | models
          policy: "{kind: Route, name: r, spec: {models: m, router: {name: best}}}\\n" | best
          """)
  void refusesABadScenarioWithItsCause(String yaml, String cause) {
    assertThatThrownBy(() -> run(yaml.replace('~', '\n')))
        .isInstanceOf(InputException.class)
        .hasMessageContaining(cause);
  }
}
