// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.rhizome.scheduler.Request;
import io.rhizome.simulator.routing.Antagonist;
import io.rhizome.simulator.routing.RequestObserver;
import io.rhizome.simulator.routing.RequestStatistics;
import io.rhizome.simulator.routing.RoutingPolicies;
import io.rhizome.simulator.routing.RoutingPolicy;
import io.rhizome.simulator.routing.Setup;
import io.rhizome.simulator.routing.Trial;
import io.rhizome.text.InputException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
class RoutingScenarioTest {
  private static final Path SHIPPED = Path.of("src", "main", "resources", "scenarios");
  private static final String SMALLEST =
      "kind: routing\nservers: 5\nworkers: 2\nservice: 100ms\nload: 90%\nrequests: 900\n";

  @Test
  void omittedFieldsHaveDefaults() throws Exception {
    RoutingScenario scenario = read(SMALLEST);
    Trial trial = scenario.trial();

    assertThat(scenario.name()).isEqualTo("routing");
    assertThat(trial.perSecond()).isCloseTo(90, within(1e-9));
    assertThat(trial.countedNanos()).isEqualTo(10_000_000_000L);
    assertThat(trial.warmUpNanos()).isEqualTo(10_000_000_000L);
    assertThat(trial.deadlineNanos()).isEqualTo(10_000_000_000L);
    assertThat(trial.repeatable()).isFalse();
    assertThat(trial.entryWeights()).hasSize(5);
    Setup setup = trial.setup();
    assertThat(setup.nodes()).containsOnly(new Setup.Spec(2, 1, Antagonist.NONE));
    assertThat(setup.rtt().nanos(0, 1)).isEqualTo(500_000);
    assertThat(setup.rtt().nanos(1, 1)).isZero();
    assertThat(setup.admission()).isTrue();
  }

  @Test
  void loadIsRelativeToEffectiveCapacity() throws Exception {
    String yaml =
        SMALLEST.replace("servers: 5", "servers: 4")
            + "slow: {share: 50%, speed: 25%}\nantagonists: {most: 40%, lasts: 3s}\n";
    Trial trial = read(yaml).trial();

    assertThat(trial.setup().nodes())
        .extracting(Setup.Spec::speed)
        .containsExactly(1.0, 0.25, 1.0, 0.25);
    assertThat(trial.setup().nodes().get(0).disturbance())
        .isEqualTo(new Antagonist(0, 0.4, 3_000_000_000L));
    assertThat(trial.perSecond()).isCloseTo(0.9 * 2.5 * 2 * 0.8 * 10, within(1e-9));
  }

  @Test
  void coldServersAreEvenlyDistributed() throws Exception {
    Setup setup = read(SMALLEST + "cold: {share: 40%, loading: 3s}\n").trial().setup();

    assertThat(setup.nodes())
        .extracting(Setup.Spec::cold)
        .containsExactly(false, false, true, false, true);
    assertThat(setup.loadNanos()).isEqualTo(3_000_000_000L);
  }

  @Test
  void coldStartLoadsTheModelOnceAndRejectsNoRequest() throws Exception {
    Trial trial = read(Files.readString(SHIPPED.resolve("cold-start.yaml"))).trial();

    RequestStatistics tally = trial.run(1, RoutingPolicy.of("hot_cold"));

    assertThat(tally.loads()).isEqualTo(1);
    assertThat(tally.requests()).isGreaterThan(400);
    assertThat(tally.failed()).isZero();
    assertThat(tally.quantileNanos(0)).isLessThan(1e9);
    assertThat(tally.quantileNanos(0.99)).isBetween(2e9, 5e9);
  }

  @Test
  void regionsHaveTheirOwnServersLoadAndRoundTrips() throws Exception {
    Trial trial =
        read("""
        kind: routing
        regions:
          - {name: eu, servers: 1, load: 150%}
          - {name: us, servers: 2, load: 0.4}
        apart: 120ms
        workers: 4
        service: 100ms
        requests: 1000
        """)
            .trial();

    Setup setup = trial.setup();
    assertThat(setup.nodes()).extracting(Setup.Spec::region).containsExactly("eu", "us", "us");
    assertThat(setup.rtt().nanos(0, 1)).isEqualTo(120_000_000);
    assertThat(setup.rtt().nanos(1, 2)).isEqualTo(500_000);
    assertThat(trial.entryWeights()).containsExactly(60.0, 16.0, 16.0);
    assertThat(trial.perSecond()).isCloseTo(92, within(1e-9));
  }

  @Test
  void clientsTakeAllRequestsOfTheirRegionAndRunNone() {
    Trial trial =
        read("""
        kind: routing
        regions:
          - {name: eu, servers: 1, load: 150%}
          - {name: us, servers: 1, load: 0.4}
        clients: 2
        apart: 120ms
        workers: 4
        service: 100ms
        requests: 1000
        """)
            .trial();

    Setup setup = trial.setup();
    assertThat(setup.nodes()).extracting(Setup.Spec::workers).containsExactly(4, 4, 0, 0, 0, 0);
    assertThat(trial.entryWeights()).containsExactly(0.0, 0.0, 30.0, 30.0, 8.0, 8.0);
    assertThat(setup.rtt().nanos(2, 0)).isEqualTo(500_000);
    assertThat(setup.rtt().nanos(4, 0)).isEqualTo(120_000_000);
  }

  /** Runs the smallest scenario without overload, and returns the servers that ran each request. */
  private static Collection<List<Integer>> serversOfEachRequest(String fields, String router) {
    Map<Long, List<Integer>> servers = new TreeMap<>();
    RequestObserver runs =
        new RequestObserver() {
          @Override
          public void onRun(int node, Request request, long number) {
            servers.computeIfAbsent(number, first -> new ArrayList<>()).add(node);
          }
        };
    Trial trial =
        read(SMALLEST.replace("90%", "20%") + "admission: false\nwarmUp: 0s\n" + fields).trial();
    RequestStatistics found = trial.run(1, 1, RoutingPolicy.of(router), runs);
    assertThat(found.failed()).isZero();
    assertThat(found.requests()).isEqualTo(servers.size());
    return servers.values();
  }

  @ParameterizedTest
  @MethodSource("routers")
  void aKeyRunsOnlyOnItsReplicas(String router) {
    String fields = "clients: 3\nkeys: {count: 1}\nreplicas: {count: 2}\n";

    assertThat(serversOfEachRequest(fields, router)).isSubsetOf(List.of(List.of(0), List.of(1)));
  }

  static Set<String> routers() {
    return new RoutingPolicies().names();
  }

  @ParameterizedTest
  @CsvSource({"0, random", "3, two_choices"})
  void aCopiedRequestRunsOnceOnEachReplica(int clients, String router) {
    Collection<List<Integer>> all =
        serversOfEachRequest("replicas: {count: 2, copied: 30%}\nclients: " + clients, router);

    List<Set<Integer>> groups =
        all.stream().filter(servers -> servers.size() > 1).map(Set::copyOf).toList();
    assertThat(all).allMatch(servers -> servers.size() <= 2);
    assertThat((double) groups.size() / all.size()).isCloseTo(0.3, within(0.05));
    assertThat(groups)
        .containsOnly(Set.of(0, 1), Set.of(1, 2), Set.of(2, 3), Set.of(3, 4), Set.of(4, 0));
  }

  @Test
  void fluctuatingServersHaveEachSpeedForHalfOfTheTime() {
    String yaml =
        SMALLEST.replace("90%", "1%")
            + "distribution: constant\nrtt: 0ms\nfluctuation: {speed: 400%, every: 5s}\n";
    Trial trial = read(yaml).trial();

    RequestStatistics found = trial.run(1, RoutingPolicy.of("random"));

    assertThat(trial.perSecond()).isCloseTo(0.01 * 100 * 2.5, within(1e-9));
    assertThat(found.quantileNanos(0.4)).isCloseTo(25e6, withinPercentage(1));
    assertThat(found.quantileNanos(0.6)).isCloseTo(100e6, withinPercentage(1));
  }

  @Test
  void theDocumentedScenarioIsValid() throws Exception {
    String page = Files.readString(Path.of("..", "docs", "reference", "simulator.md"));
    int start = page.indexOf("```yaml\nkind: routing") + "```yaml\n".length();
    RoutingScenario scenario = read(page.substring(start, page.indexOf("```", start)));

    assertThat(scenario.name()).isEqualTo("mine");
    assertThat(scenario.regions()).hasSize(2);
    assertThat(scenario.trial().setup().nodes()).hasSize(20);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "workers: 2|f.yaml:1: servers is missing; write for example servers: 100",
        "servers: 0|f.yaml:2: servers must be 1 to 5000, not 0; write for example servers: 100",
        "servers: 3; load: 1|f.yaml:1: workers is missing; write for example workers: 4",
        "regions: [{name: eu, load: 1}]|f.yaml:2: regions[0]: servers is missing; write",
        "servers: 3; load: 1; workers: 2; service: 0s|f.yaml:5: service must be above 0 and at most",
        "workers: 2; servers: 6000; load: 1; service: 1s; requests: 1|f.yaml:3: servers must be 1",
        "servers: 3; load: 90%; workers: 2; requests: 1|f.yaml:1: service is missing; write",
        "servers: 3; workers: 2; service: 1s; requests: 1|f.yaml:1: load is missing; write for"
            + " example load: 90%",
        "servers: 3; load: -1%; workers: 2|f.yaml:3: load: expected more than 0%",
        "servers: 3; load: much; workers: 2|f.yaml:3: load: 'much' is not a number or percentage; write",
        "servers: 3; load: 1; workers: 0; service: 1s; requests: 1|f.yaml:4: workers must be 1 to"
            + " 1000, not 0",
        "servers: 3; load: 1; workers: 1; service: 1s|f.yaml:1: requests is missing; write",
        "servers: 3; load: 1; workers: 1; service: 1s; requests: 1; apart: 1s|f.yaml:7: apart is for"
            + " regions",
        "servers: 3; slow: {share: 50%, speed: 0}|f.yaml:3: slow: speed must be above 0; write",
        "servers: 3; antagonists: {most: 100%, lasts: 1s}|f.yaml:3: antagonists: most must be from",
        "servers: 3; antagonists: {most: 10%}|f.yaml:3: antagonists: lasts is missing; write",
        "servers: 3; cold: {loading: 1s}|f.yaml:3: cold: share is missing; write for example share",
        "servers: 3; cold: {share: 50%}|f.yaml:3: cold: loading is missing;",
        "servers: 3; clients: -1|f.yaml:3: clients must be from 0 to 5000, not -1",
        "servers: 3; replicas: {copied: 1%}|f.yaml:3: replicas: count is missing;",
        "servers: 3; load: 1; replicas: {count: 4}|f.yaml:4: replicas has groups of 4, but there are 3",
        "servers: 3; load: 1; replicas: {count: 2}; cold: {share: 1, loading: 1s}|f.yaml:4: replicas needs",
        "servers: 3; fluctuation: {every: 1s}|f.yaml:3: fluctuation: speed is missing; write",
        "servers: 3; fluctuation: {speed: 3, every: 5us}|f.yaml:3: fluctuation: every must be from",
        "servers: 3; load: 1; fluctuation: {speed: 3, every: 1s}; antagonists: {most: 1%, lasts:"
            + " 1s}|f.yaml:4: fluctuation and antagonists both",
        "servers: 3; rtt: 5|f.yaml:3: rtt: '5' is not a duration; write a number and us, ms",
        "servers: 3; load: 1; workers: 1; service: 1s; requests: 1; speed: 2|f.yaml:7: unknown key"
            + " 'speed'; known here:",
        "servers: 9; load: 1; workers: 9; service: 1ms; warmUp: 1h; requests: 9|f.yaml:6: warmUp is",
        "regions: [{name: eu, servers: 1}]|f.yaml:2: regions[0]: load is missing; write for",
        "load: 1; regions: [{name: eu, servers: 1, load: 1}]; workers: 1; service: 1s|f.yaml:2: load"
            + " must be set per region",
        "regions: [{name: a, servers: 1, load: 1}, {name: a, servers: 1, load: 1}]; apart: 1ms;"
            + " service: 1s|f.yaml:2: regions has two named 'a'",
        "regions: [{name: a, servers: 1, load: 1}, {name: b, servers: 1, load: 1}]; service:"
            + " 1s|f.yaml:1: apart is missing; write for example apart: 120ms"
      })
  void errorsNameTheFieldLineAndRemedy(String yaml, String complaint) {
    assertThatThrownBy(() -> read("kind: routing\n" + yaml.replace("; ", "\n")))
        .isInstanceOf(InputException.class)
        .hasMessageStartingWith(complaint);
  }

  private static RoutingScenario read(String yaml) {
    return (RoutingScenario) ScenarioReader.read("f.yaml", yaml);
  }

  /** Returns the mean time in a system of 20 servers at 50% load, in run times. */
  private static double meanTime(String fields, String router) {
    String yaml =
        "kind: routing\nservers: 20\nworkers: 1\nservice: 100ms\nload: 50%\nrequests: 20000\nadmission: false\nrtt: 0ms\n";
    return read(yaml + fields).trial().run(1, RoutingPolicy.of(router)).meanNanos() / 1e8;
  }

  /** The formula of Pollaczek and Khinchine gives 1 + (1 + cv^2) / 2; M/M/1/1 has no wait. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "distribution: constant|1.5",
        "distribution: {cv: 0.5}|1.625",
        "distribution: {alpha: 4}|1.5625",
        "queue: 0|1"
      })
  void queuesAgreeWithTheory(String fields, double expected) {
    assertThat(meanTime(fields, "random")).isCloseTo(expected, withinPercentage(5));
  }

  @Test
  void twoChoicesAgreeWithTheoryAndLoseWithOldLoads() {
    assertThat(meanTime("", "two_choices")).isCloseTo(1.266, withinPercentage(5));
    assertThat(meanTime("loadAge: 2s", "two_choices")).isGreaterThan(1.7);
  }
}
