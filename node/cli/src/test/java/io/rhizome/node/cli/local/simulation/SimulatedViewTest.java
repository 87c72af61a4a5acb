// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Inquiry;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import io.rhizome.simulator.cli.input.MeshFiles;
import io.rhizome.simulator.mesh.MeshChoices;
import io.rhizome.simulator.mesh.MeshRun;
import io.rhizome.simulator.scenario.AnyScenario;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.simulator.scenario.RoutingScenario;
import io.rhizome.simulator.scenario.ScenarioReader;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what routers see in scenarios. Those of kind mesh use the view builder of real nodes. */
@Tag("slow")
class SimulatedViewTest {
  private static final String MESH =
      "kind: mesh, warmUp: 10s, duration: 1m, latencies: {rtt: 10ms, jitter: 0}, sites: [{name: a, tier: gate}, {name: b, users: 0}],"
          + " tiers: {gate: {workers: 0}}, workload: {rate: 4, warmUp: 0s}, models: [{name: m, constant: true, request: 1KB}]";
  private static final String ROUTING =
      "kind: routing, servers: 1, clients: 1, workers: 4, service: 20ms, distribution: constant, rtt: 10ms, jitter: 0, load: 2%, requests: 240";

  @TempDir Path directory;

  /** Asks all holders before each request, and notes what it then sees. */
  private static final class Observer implements Router {
    final List<Long> ages = new ArrayList<>();
    final Map<String, Object> view = new TreeMap<>();
    List<Forecast> forecasts = List.of();

    @Override
    public String name() {
      return "observer";
    }

    @Override
    public Inquiry inquire(Request request, ClusterView now, RandomGenerator random) {
      return new Inquiry(Candidates.of(request, now).ids(), 1_000_000_000);
    }

    @Override
    public RouteDecision decide(
        Request request, ClusterView now, List<NodeView> answers, RandomGenerator random) {
      NodeView peer = answers.get(0);
      ages.add(peer.loadAgeNanos());
      forecasts = List.copyOf(now.forecasts().values());
      if (peer.load().inFlight() == 0 && peer.outstanding() == 0) {
        callAllMethods(now, request, peer.id());
      }
      return route(request, now, random);
    }

    private void callAllMethods(ClusterView now, Request request, NodeId peer) {
      Map<Class<?>, Object> arguments =
          Map.of(NodeId.class, peer, String.class, request.model(), Request.class, request);
      for (Method method : ClusterView.class.getMethods()) {
        try {
          view.put(
              method.getName(),
              method.invoke(
                  now, Stream.of(method.getParameterTypes()).map(arguments::get).toArray()));
        } catch (ReflectiveOperationException e) {
          throw new IllegalStateException(e);
        }
      }
      // Identities and clocks differ between any two meshes.
      view.keySet().removeAll(List.of("self", "name", "nowNanos"));
      view.put("holders", now.holders(request.model()).all(0).size());
      view.put("node", now.node(peer).orElseThrow());
    }

    @Override
    public RouteDecision route(Request request, ClusterView now, RandomGenerator random) {
      Candidates candidates = Candidates.of(request, now);
      return candidates.draw(random).map(candidates::choose).orElseGet(candidates::refuse);
    }
  }

  private static Observer observe(String fields) throws IOException {
    Observer observer = new Observer();
    AnyScenario scenario = ScenarioReader.read("test", "{" + fields + "}");
    if (scenario instanceof MeshScenario) {
      MeshChoices choices =
          new MeshChoices(MeshChoices.BUILT_IN.routers(), () -> observer, policy -> policy);
      var _ =
          MeshRun.run(
              MeshFiles.load("test", "{" + fields + "}", note -> {}), 1, choices, share -> {});
    } else {
      var _ = ((RoutingScenario) scenario).trial().run(1, (mesh, node) -> observer);
    }
    return observer;
  }

  private SimOutput run(String fields, String... options) throws IOException {
    Path file = Files.writeString(directory.resolve("test.yaml"), "{" + fields + "}");
    return SimOutput.of(
        Stream.concat(Stream.of(file.toString(), "--json"), Stream.of(options))
            .toArray(String[]::new));
  }

  @Test
  void aRoutingScenarioFillsEveryFieldAsTheNodesBuilderDoes() throws IOException {
    // Times are estimates from different arrivals, and the scenarios name their places differently.
    assertThat(observe(ROUTING).view)
        .containsKey("node")
        .usingRecursiveComparison()
        .ignoringFields("node.id", "cost.idleNanos", "node.place.site", "node.place.tier")
        .withEqualsForType((one, other) -> Math.abs(one - other) <= Math.abs(other) / 2, Long.class)
        .isEqualTo(observe(MESH).view);
  }

  @ParameterizedTest
  @ValueSource(strings = {MESH, ROUTING, ROUTING + ", loadBoard: true"})
  void aLoadThatIsRenewedEveryTwoSecondsIsOneSecondOldOnAverage(String fields) throws IOException {
    List<Long> ages = observe(fields + ", loadAge: 2s").ages;

    assertThat(ages.stream().mapToLong(age -> age).average().orElseThrow())
        .isCloseTo(1e9, within(0.15e9));
  }

  @Test
  void enginesForecastTheSpeedsOfTheirMachines() throws IOException {
    Observer observer =
        observe(
            "kind: mesh, duration: 1m, tiers: {hub: {speed: 2}}, sites: [a, {name: b, tier: hub}],"
                + " models: [{name: m, engine: {token: 10ms}}], workload: {rate: 0.5}");

    assertThat(observer.forecasts)
        .map(forecast -> forecast.tokenNanos() / 1_000_000)
        .containsExactlyInAnyOrder(5L, 10L);
  }

  @ParameterizedTest
  @ValueSource(strings = {MESH, ROUTING})
  void refusesARouterWhoseInputTheScenarioLacks(String fields) throws IOException {
    assertThat(run(fields, "--router=first_finish").err())
        .contains("needs the forecasts of engines");
    assertThat(run(fields, "--router=ring_hash:bound=2").err()).contains("needs affinity keys");
  }

  @Test
  void eachMessageCostsItsReceiverTheProcessingTime() throws IOException {
    assertThat(addedMillis(ROUTING, "processing")).isCloseTo(3, within(0.1));
    assertThat(addedMillis(MESH, "tiers.gate.processing")).isCloseTo(2, within(0.1));
  }

  private double addedMillis(String fields, String field) throws IOException {
    List<JsonNode> runs = run(fields, "--router=random", "--sweep=" + field + "=0ms,1ms").json();
    return runs.get(1).path("p50_ms").asDouble() - runs.get(0).path("p50_ms").asDouble();
  }

  @Test
  void aResultNamesTheReleaseAndTheDigestsOfItsInputs()
      throws IOException, NoSuchAlgorithmException {
    Path trace = Files.writeString(directory.resolve("t.csv"), "time_s,site\n0,a\n1,a\n");
    String digest =
        HexFormat.of()
            .formatHex(MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(trace)));

    JsonNode result =
        run("kind: mesh, workload: {trace: t.csv}", "--csv=" + directory).json().get(0);

    assertThat(result.path("release").asText()).matches("\\d+\\.\\d+.*\\+.+");
    assertThat(result.path("inputs")).hasSize(2).map(JsonNode::asText).contains(digest);
    assertThat(directory.resolve("runs.csv"))
        .content()
        .contains(result.path("release").asText(), trace + "=" + digest);
  }
}
