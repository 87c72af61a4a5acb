// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.monitoring.MonitoringServers.Arrival;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests problems, alerts, rules and boards against Debian's Prometheus and Alertmanager. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class PrometheusIT {
  private static final String SECRET = "a-token-for-tests";

  private final Checkout checkout = Checkout.find();
  private final Path shipped = checkout.root().resolve("deploy/prometheus");
  private LocalMesh mesh;
  private MonitoringServers servers;

  @BeforeAll
  void start() throws IOException, InterruptedException {
    String missing = "prometheus, promtool or prometheus-alertmanager is not on the PATH";
    if (!MonitoringServers.areInstalled()) {
      System.out.println("SKIPPED PrometheusIT: " + missing);
    }
    Assumptions.assumeTrue(MonitoringServers.areInstalled(), missing);
    mesh = LocalMesh.create(checkout, 2, "a", "b");
    mesh.useQuickJit();
    mesh.nodes().forEach(node -> node.setEnvironment("RHIZOME_SECRET_HOOK", SECRET));
    mesh.startAll();
    servers = new MonitoringServers(mesh.directory());
    servers.startAlertmanager();
    servers.startPrometheus(shipped, mesh.nodes());
    mesh.awaitMembers();
  }

  @AfterAll
  void stop() {
    if (servers != null) {
      servers.close();
    }
    if (mesh != null) {
      mesh.close();
    }
  }

  private static ConditionFactory await() {
    return Awaitility.await()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptionsInstanceOf(IOException.class);
  }

  @Test
  void promtoolAcceptsTheConfigurationAndTheRulesPassTheirTests() throws Exception {
    for (List<String> command :
        List.of(
            List.of("promtool", "check", "config", "prometheus.yml"),
            List.of("promtool", "test", "rules", "rules-test.yml"))) {
      Process promtool =
          new ProcessBuilder(command).directory(shipped.toFile()).redirectErrorStream(true).start();
      String said = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(promtool.waitFor()).as(said).isZero();
    }
  }

  @Test
  void prometheusEvaluatesEveryQueryOfTheBoards() throws Exception {
    await().until(() -> servers.query("sum(up)").at("/data/result/0/value/1").asInt() == 4);
    for (String board : List.of("rhizome", "region", "mesh")) {
      await()
          .untilAsserted(() ->
              assertThat(countQueriesWithData(board))
                  .as("queries of %s with data", board)
                  .isGreaterThanOrEqualTo(4));
    }
  }

  private int countQueriesWithData(String board) throws Exception {
    Path file = checkout.root().resolve("deploy/grafana/" + board + ".json");
    int withData = 0;
    for (JsonNode expression : new ObjectMapper().readTree(file.toFile()).findValues("expr")) {
      String query =
          expression
              .asText()
              .replace("$__rate_interval", "1m")
              .replaceAll("[$](instance|region)", ".*");
      JsonNode answer = servers.query(query);
      assertThat(answer.path("status").asText()).as("%s: %s", query, answer).isEqualTo("success");
      withData += answer.at("/data/result").isEmpty() ? 0 : 1;
    }
    return withData;
  }

  @Test
  void aProblemShowsEverywhereAndItsAlertArrivesAndResolves() throws Exception {
    Path policy =
        Files.writeString(
            mesh.directory().resolve("alerts.yaml"),
            """
            {kind: Receiver, name: am, spec: {type: alertmanager, url: '%s'}}
            ---
            {kind: Receiver, name: hook, spec: {url: '%s/direct', tokenSecret: hook}}
            ---
            {kind: Alert, name: paused, spec: {problem: node-paused, for: 0s, severity: warning}}
            """
                .formatted(servers.alertmanagerUrl(), servers.webhookUrl()));
    mesh.operate(2, "apply", "-f", policy.toString());
    mesh.operate(2, "node", "pause");

    await()
        .until(() ->
            statuses("/alertmanager", "paused").contains("firing")
                && statuses("/direct", "paused").contains("firing"));
    String admin = "http://127.0.0.1:" + mesh.node(1).httpPort() + "/admin/v1/";
    await()
        .until(
            () -> servers.get(admin + "problems").findValuesAsText("kind").contains("node-paused"));
    await()
        .untilAsserted(() ->
            assertThat(mesh.ask(1, "status").out())
                .startsWith("SEVERITY")
                .contains("node-2", "rhizome node resume"));
    assertThat(mesh.ask(1, "alert", "list").out())
        .containsPattern("paused +node-paused +node-2 +b +firing");
    await()
        .until(() ->
            !servers
                .query("rhizome_problem{kind='node-paused',site='b'}")
                .at("/data/result")
                .isEmpty());

    mesh.operate(2, "node", "resume");
    assertThat(mesh.operate(2, "alert", "test", "hook").out()).contains("took a test alert");
    assertThat(mesh.operate(2, "alert", "silence", "disk-full", "--for", "1h").out())
        .contains("ends at");
    await()
        .until(() ->
            statuses("/alertmanager", "paused").contains("resolved")
                && statuses("/direct", "paused").contains("resolved"));
    await().until(() -> statuses("/direct", "test").equals(List.of("firing", "resolved")));
    assertThat(servers.arrivals)
        .filteredOn(arrival -> arrival.path().equals("/direct"))
        .map(Arrival::authorization)
        .containsOnly("Bearer " + SECRET);
    assertThat(Files.readString(mesh.node(2).log())).doesNotContain(SECRET);
  }

  private List<String> statuses(String path, String rule) {
    return servers.arrivals.stream()
        .filter(arrival -> arrival.path().equals(path))
        .map(Arrival::alert)
        .filter(alert -> alert.at("/labels/alertname").asText().equals(rule))
        .map(alert -> alert.path("status").asText())
        .toList();
  }
}
