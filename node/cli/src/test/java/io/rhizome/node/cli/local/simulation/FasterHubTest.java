// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.simulator.cli.input.MeshFiles;
import io.rhizome.simulator.mesh.MeshResult;
import io.rhizome.simulator.mesh.MeshRun;
import io.rhizome.simulator.mesh.RequestResult;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** An edge site with a model of 150 ms may also use a hub that is 250 ms away. */
class FasterHubTest {
  private static final String SCENARIO =
      """
      kind: mesh
      duration: 2m
      warmUp: 10s
      latencies: {rtt: 250ms}
      tiers: {hub: {workers: 8, speed: 10}}
      sites: [{name: plant}, {name: office, tier: hub, users: 0}]
      models: [{name: m, service: 150ms, holders: [plant, office]}]
      workload: {rate: 8}
      """;

  private static MeshResult run(String text) throws IOException {
    return MeshRun.run(MeshFiles.load("hub.yaml", text, note -> {}), 1);
  }

  private static double p99(MeshResult result) {
    return result.millis(RequestResult::latencyNanos, 0.99);
  }

  private static double mean(MeshResult result) {
    return result.requests().stream()
        .mapToLong(RequestResult::latencyNanos)
        .average()
        .orElseThrow();
  }

  private static long sentToHub(MeshResult result) {
    return result.requests().stream()
        .filter(request -> request.bytes() + request.lateBytes() > 0)
        .count();
  }

  @Test
  void hasTheTailOfTheHubAndALowerMeanThanEitherSiteAlone() throws IOException {
    MeshResult both = run(SCENARIO);
    MeshResult hub = run(SCENARIO.replace("[plant, office]", "[office]"));
    MeshResult edge = run(SCENARIO.replace("[plant, office]", "[plant]"));

    assertThat(both.answeredShare(request -> true)).isEqualTo(1);
    assertThat(p99(both)).isLessThan(1.1 * p99(hub)).isLessThan(0.6 * p99(edge));
    assertThat(mean(both)).isLessThan(mean(hub)).isLessThan(mean(edge));
  }

  @Test
  void keepsRequestsAtTheEdgeIfABackupCannotWinOrCostsMoney() throws IOException {
    String capped =
        "policy: |\n  {kind: Site, name: office, spec: {tier: hub, region: r, links: [{to: plant, monthlyCapGb: 100}]}}\n";

    assertThat(run(SCENARIO.replace("speed: 10", "speed: 1"))).matches(FasterHubTest::staysLocal);
    assertThat(run(SCENARIO.replace("150ms", "150ms, constant: true")))
        .matches(FasterHubTest::staysLocal);
    assertThat(run(SCENARIO + capped)).matches(FasterHubTest::staysLocal);
  }

  @Test
  void comparesMachinesByTheRequestedModel() throws IOException {
    // Four of five requests are for light models, which only the hub has.
    String mixed =
        SCENARIO
            .replace("rate: 8", "rate: 40, zipf: 0")
            .replace(
                "models: [", "models: [{name: light, count: 4, service: 2ms, holders: [office]}, ")
            .replace("users: 0", "users: 1");

    assertThat(heavyShareSent(run(mixed.replace("speed: 10", "speed: 1")))).isLessThan(0.15);
    assertThat(heavyShareSent(run(mixed))).isGreaterThan(0.5);
  }

  private static double heavyShareSent(MeshResult result) {
    return result.requests().stream()
        .filter(request -> request.model().equals("m") && request.entrySite().equals("plant"))
        .mapToInt(request -> request.bytes() + request.lateBytes() > 0 ? 1 : 0)
        .average()
        .orElseThrow();
  }

  /** Hedges, and requests that find the edge full, still go to the hub. */
  private static boolean staysLocal(MeshResult result) {
    return sentToHub(result) < 0.15 * result.requests().size();
  }
}
