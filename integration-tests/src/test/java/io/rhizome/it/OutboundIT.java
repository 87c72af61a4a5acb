// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.node.TextNode;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.ProgramHost;
import io.rhizome.it.sources.Tinyproxy;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** A node behind a real proxy with a password, and a server with a private authority. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class OutboundIT {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final Path MODEL = Checkout.find().root().resolve("deploy/models/digits.onnx");
  private static final String SINK_PATH = "/results?token=h00k-t0ken";
  private static final String POLICY =
      """
      {kind: Receiver, name: pager, spec: {url: "SERVER/alerts", ca: AUTHORITY}}
      ---
      {kind: Receiver, name: stranger, spec: {urlSecret: hook}}
      ---
      kind: Pipeline
      name: motor
      spec:
        source: {mqtt: "BROKER", username: plant, passwordSecret: broker, topic: motor, fields: [n]}
        steps: [{model: echo}]
        sinks: [{urlSecret: hook, ca: AUTHORITY}]
      """;

  private final Deque<AutoCloseable> started = new ArrayDeque<>();
  private final Set<String> received = ConcurrentHashMap.newKeySet();
  private LocalMesh mesh;
  private Mosquitto broker;
  private Tinyproxy proxy;
  private Path authority;
  private int port;

  @BeforeAll
  void start() throws Exception {
    assumeTrue(
        ProgramHost.missingPrograms().isEmpty() && Tinyproxy.isInstalled(),
        () -> "needs tinyproxy and " + ProgramHost.missingPrograms());
    mesh = keep(LocalMesh.create(Checkout.find(), 1));
    ProgramHost host =
        ProgramHost.loopback(Files.createDirectory(mesh.directory().resolve("programs")));
    broker = keep(new Mosquitto(host));
    proxy = keep(new Tinyproxy(host));
    startServer(host);
    NodeProcess node = mesh.node(1);
    node.setEnvironment("https_proxy", proxy.url());
    node.setEnvironment("no_proxy", "other.test");
    node.setEnvironment("SSL_CERT_FILE", host.directory().resolve("broker.pem").toString());
    node.setEnvironment("RHIZOME_TELEMETRY_OTLP", url(""));
    node.setEnvironment("RHIZOME_TELEMETRY_OTLP_CA", authority.toString());
    node.setEnvironment("RHIZOME_SECRET_BROKER", Mosquitto.PASSWORD);
    node.setEnvironment("RHIZOME_SECRET_HOOK", url(SINK_PATH));
    mesh.useQuickJit();
    mesh.startAll();
    mesh.pushBuiltIn(1, "echo");
    String policy =
        POLICY
            .replace("SERVER", url(""))
            .replace("BROKER", broker.tlsUrl())
            .replace("AUTHORITY", TextNode.valueOf(Files.readString(authority)).toString());
    Path file = Files.writeString(mesh.directory().resolve("policy.yaml"), policy);
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(mesh.tryToOperate(1, "apply", "-f", file.toString()))
                .matches(done -> done.exit() == 0));
  }

  /** Starts a server that takes every post, and answers every GET with the digits model. */
  private void startServer(ProgramHost host) throws Exception {
    String newCertificate = "req -x509 -newkey rsa:2048 -nodes -days 2 ";
    host.run("openssl", newCertificate + "-subj /CN=authority -keyout ca.key -out ca.pem");
    host.run(
        "openssl",
        newCertificate
            + "-subj /CN=server -CA ca.pem -CAkey ca.key -keyout server.key -out server.pem"
            + " -addext subjectAltName=IP:127.0.0.1");
    host.run(
        "openssl",
        "pkcs12 -export -in server.pem -inkey server.key -out server.p12 -passout pass:test");
    authority = host.directory().resolve("ca.pem");
    char[] password = "test".toCharArray();
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(
        KeyStore.getInstance(host.directory().resolve("server.p12").toFile(), password), password);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    HttpsServer server = HttpsServer.create(new InetSocketAddress(host.address(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            var _ = exchange.getRequestBody().readAllBytes();
            received.add(exchange.getRequestURI().toString());
            exchange.sendResponseHeaders(200, 0);
            if (exchange.getRequestMethod().equals("GET")) {
              Files.copy(MODEL, exchange.getResponseBody());
            }
          }
        });
    server.start();
    started.push(() -> server.stop(0));
    port = server.getAddress().getPort();
  }

  private String url(String path) {
    return "https://127.0.0.1:" + port + path;
  }

  private <T extends AutoCloseable> T keep(T program) {
    started.push(program);
    return program;
  }

  @AfterAll
  void stop() throws Exception {
    for (AutoCloseable program : started) {
      program.close();
    }
  }

  @Test
  void deliversAlertsResultsAndTracesThroughTheProxy() throws Exception {
    mesh.operate(1, "alert", "test", "pager");
    broker.awaitSubscriber("motor");
    broker.publish("motor", List.of("{\"n\": 1}"));

    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(received).contains("/alerts", SINK_PATH, "/v1/traces"));
    assertThat(proxy.hasTunnelledTo(port)).isTrue();
  }

  @Test
  void refusesAnUnknownAuthorityWithoutShowingASecret() throws Exception {
    Command test = mesh.tryToOperate(1, "alert", "test", "stranger");

    assertThat(test.err()).contains("no trusted authority");
    assertThat(test.err() + Files.readString(mesh.node(1).log()))
        .doesNotContain("h00k-t0ken", Tinyproxy.PASSWORD);
  }

  @Test
  void pullsFromAServerWhoseAuthorityTheFlagNames() throws Exception {
    assertThat(pull().err()).contains("--source-ca").doesNotContain(Tinyproxy.PASSWORD);

    assertThat(pull("--source-ca", authority.toString()).orThrow().err()).doesNotContain("WARN");
  }

  private Command pull(String... options) throws Exception {
    byte[] model = Files.readAllBytes(MODEL);
    String sha256 = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(model));
    List<String> words =
        new ArrayList<>(List.of("env", "https_proxy=" + proxy.url(), "no_proxy=other.test"));
    words.addAll(List.of(Checkout.find().launcher().toString(), "model", "pull", url("/d.onnx")));
    words.addAll(List.of("--sha256", sha256, "--downloads", "downloads"));
    words.addAll(List.of("--node", mesh.node(1).address()));
    words.addAll(List.of("--operator-key", mesh.operatorKey().toString()));
    words.addAll(List.of(options));
    return Command.run(mesh.directory(), LIMIT, words);
  }
}
