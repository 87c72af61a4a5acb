// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.monitoring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** A real Prometheus, a real Alertmanager and a webhook behind it, all on loopback. */
final class MonitoringServers implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** An alert at the webhook. The path is {@code /alertmanager} if Alertmanager passed it on. */
  record Arrival(String path, String authorization, JsonNode alert) {}

  final List<Arrival> arrivals = new CopyOnWriteArrayList<>();
  private final Path directory;
  private final HttpServer webhook;
  private final HttpClient http = HttpClient.newHttpClient();
  private final List<Process> processes = new ArrayList<>();
  private final String prometheus = "127.0.0.1:" + PortPlan.freeTcpPort();
  private final String alertmanager = "127.0.0.1:" + PortPlan.freeTcpPort();

  static boolean areInstalled() {
    List<String> path =
        List.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1));
    return Stream.of("prometheus", "promtool", "prometheus-alertmanager")
        .allMatch(
            program -> path.stream().anyMatch(bin -> Files.isExecutable(Path.of(bin, program))));
  }

  MonitoringServers(Path directory) throws IOException {
    this.directory = directory;
    webhook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    webhook.createContext(
        "/",
        exchange -> {
          String authorization =
              String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
          for (JsonNode alert : JSON.readTree(exchange.getRequestBody()).path("alerts")) {
            arrivals.add(new Arrival(exchange.getRequestURI().getPath(), authorization, alert));
          }
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    webhook.start();
  }

  String webhookUrl() {
    return "http://127.0.0.1:" + webhook.getAddress().getPort();
  }

  String alertmanagerUrl() {
    return "http://" + alertmanager;
  }

  /** Starts Alertmanager without its cluster port and its templates. */
  void startAlertmanager() throws IOException {
    Path config =
        Files.writeString(
            directory.resolve("alertmanager.yml"),
            """
            route: {receiver: hook, group_by: ['...'], group_wait: 0s, group_interval: 1s}
            receivers: [{name: hook, webhook_configs: [{url: '%s/alertmanager'}]}]
            """
                .formatted(webhookUrl()));
    start(
        "prometheus-alertmanager",
        "--config.file=" + config,
        "--storage.path=" + directory.resolve("alertmanager"),
        "--web.listen-address=" + alertmanager,
        "--cluster.listen-address=");
  }

  /** Starts Prometheus with the shipped configuration, but with these nodes as its only targets. */
  void startPrometheus(Path shipped, List<NodeProcess> nodes) throws IOException {
    String targets =
        nodes.stream().map(node -> "'127.0.0.1:" + node.httpPort() + "'").toList().toString();
    Path config =
        Files.writeString(
            directory.resolve("prometheus.yml"),
            Files.readString(shipped.resolve("prometheus.yml"))
                .replaceAll("targets:(\\s+- 127\\S+)+", "targets: " + targets)
                .replaceAll("scrape_interval: \\S+", "scrape_interval: 3s")
                .replace("- rules.yml", "- " + shipped.resolve("rules.yml")));
    start(
        "prometheus",
        "--config.file=" + config,
        "--storage.tsdb.path=" + directory.resolve("prometheus"),
        "--web.listen-address=" + prometheus);
  }

  private void start(String... command) throws IOException {
    processes.add(
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(command[0] + ".log").toFile())
            .start());
  }

  /** Returns Prometheus' answer to an instant query. */
  JsonNode query(String expression) throws IOException, InterruptedException {
    return get(
        "http://"
            + prometheus
            + "/api/v1/query?query="
            + URLEncoder.encode(expression, StandardCharsets.UTF_8));
  }

  JsonNode get(String url) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url)).timeout(Duration.ofSeconds(30)).build();
    return JSON.readTree(http.send(request, BodyHandlers.ofString()).body());
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
    webhook.stop(0);
  }
}
