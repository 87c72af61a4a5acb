// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.InProcessCli;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManagerFactory;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands that a newcomer is given, as they are written: those of the README and of the
 * first guide, and those that earlier commands print.
 */
final class FirstStepsIT {
  /** The commands of the two pages that this test cannot run, and why. It runs all others. */
  private static final Map<String, String> NOT_RUN =
      Map.of(
          "deploy/install",
          "It starts Maven. HomeIT runs it on the built distribution.",
          "deploy/demo",
          "It takes a minute and may start Maven. .ci/run runs it after the tests.",
          "rhizome model pull hf://sentence-transformers/all-MiniLM-L6-v2 --name minilm",
          "It downloads gigabytes. deploy/bench serve pulls the same model.",
          "curl -i http://127.0.0.1:8000/v1/embeddings -H 'Content-Type: application/json' -d '{\"model\": \"minilm\", \"input\": \"Where is the pump?\"}'",
          "It needs that model.",
          "mvn -B -ntp verify",
          "It is the build that runs this test.",
          "mvn -B -ntp -Pproduct package",
          "It downloads, and would replace the jars that the other tests are running.");

  /** The commands that a reader repeats until the mesh has caught up, and the awaited output. */
  private static final Map<String, Pattern> REPEATED =
      Map.of(
          "rhizome node ls", Pattern.compile("(?s)( alive .*){3}"),
          "rhizome model ls --node 127.0.0.1:8021", Pattern.compile("digits .*node-1"),
          "rhizome placement status", Pattern.compile("digits +1 +\\S+ +2 +2 "));

  private static final String HOST = "127.0.0.9";
  private static final String OTHER_HOST = "127.0.0.8";
  private static final Duration LIMIT = Duration.ofMinutes(5);

  private final Checkout checkout = Checkout.find();
  private final PortPlan ports = PortPlan.free(1, new Random());
  private final Map<String, String> placeholders =
      Map.of(
          "FILE.onnx",
          checkout.root().resolve("deploy/models/digits.onnx").toString(),
          "FILE",
          checkout.root().resolve("deploy/models/seven.json").toString(),
          "NAME",
          "digits");

  @TempDir Path parent;

  private static Command run(List<String> words) throws InterruptedException {
    return InProcessCli.get().run(LIMIT, words).orThrow();
  }

  /** Runs the printed line that contains the text, after replacing its placeholders. */
  private Command type(String printed, String text) throws InterruptedException {
    String line = printed.lines().filter(each -> each.contains(text)).findFirst().orElseThrow();
    String command = line.substring(line.indexOf("rhizome ") + "rhizome ".length());
    return run(
        List.of(command.split(" ")).stream()
            .map(word -> placeholders.getOrDefault(word, word))
            .toList());
  }

  private List<String> documentedCommands() throws IOException {
    List<String> commands = new ArrayList<>();
    for (String page : List.of("README.md", "docs/guides/getting-started.md")) {
      commands.addAll(PageCommands.read(checkout.root().resolve(page)));
    }
    return commands;
  }

  @Test
  void thePagesHaveEveryCommandThatThisTestNames() throws IOException {
    assertThat(documentedCommands()).containsAll(NOT_RUN.keySet()).containsAll(REPEATED.keySet());
    assertThat(checkout.root().resolve(".ci/run")).content().contains("\n  deploy/demo ");
  }

  /** The pages name fixed ports, so the commands get a host of their own, without an uplink. */
  @Test
  void theCommandsOfTheReadmeAndTheFirstGuideWorkAsWritten() throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    Files.createSymbolicLink(parent.resolve("deploy"), checkout.root().resolve("deploy"));
    StringBuilder printed = new StringBuilder();
    try (WanBed bed = WanBed.open()) {
      WanHost host = bed.addSite("desk", WanLink.UNSHAPED).addHost();
      host.site().cut();
      Terminal terminal = new Terminal(host, parent);
      for (String command : documentedCommands()) {
        Pattern awaited = REPEATED.get(command);
        if (awaited != null) {
          terminal.repeatUntil(command, awaited);
        } else if (!NOT_RUN.containsKey(command)) {
          printed.append(terminal.type(command));
        }
      }
      terminal.type("wait");
    }

    assertThat(printed)
        .containsSubsequence("7 (0.865)", "\"model_name\":\"digits\"", "7 (0.865)")
        .containsPattern("(?s)served by node-1.*served by node-[23]");
  }

  /** The host is a separate loopback address. */
  @Test
  @DisabledOnOs(value = OS.MAC, disabledReason = "needs a second loopback address")
  void aColleagueGetsAnAnswerAfterFiveCommandsThatWerePrinted() throws Exception {
    Path mesh = parent.resolve("mesh");
    Command init =
        run(
            List.of(
                "mesh",
                "init",
                "--hosts=" + HOST,
                "--api-port=" + ports.api(),
                "--http-port=" + ports.http(),
                "--mesh-port=" + ports.mesh(),
                mesh.toString()));
    assertThat(init.out()).contains("rhizome up " + mesh.resolve("node-1"));
    NodeProcess node =
        new NodeProcess(checkout.launcher(), mesh.resolve("node-1"), ports.api(), ports.http());
    node.useQuickJit();
    node.start();
    try {
      node.awaitReady(LIMIT);
      type(init.out(), "rhizome model push");
      Command made = type(init.out(), "rhizome key create");
      String key = made.out().strip();

      String line = made.err().lines().filter(each -> each.contains("infer")).findFirst().get();
      assertThat(line)
          .contains("RHIZOME_API_KEY=KEY rhizome infer digits --input FILE --node tls:");
      Command answer = type(line + " --api-key " + key, "infer");
      assertThat(answer.out()).contains("served by node-1");
      assertThat(answer.err())
          .containsPattern("network .* ms, queue .* ms, preparation .* ms, model .* ms");

      stockClientsNeedOneCertificate(mesh, key);
    } finally {
      node.kill();
    }
  }

  private void stockClientsNeedOneCertificate(Path mesh, String key) throws Exception {
    Path authority = mesh.resolve("ca.pem");
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(HOST, ports.api())
            .sslContext(GrpcSslContexts.forClient().trustManager(authority.toFile()).build())
            .build();
    try {
      assertThat(
              HealthGrpc.newBlockingStub(channel)
                  .check(HealthCheckRequest.getDefaultInstance())
                  .getStatus())
          .isEqualTo(ServingStatus.SERVING);
    } finally {
      channel.shutdownNow();
    }
    HttpClient https = HttpClient.newBuilder().sslContext(trusting(authority)).build();
    assertThat(https.send(describe(HOST, key), BodyHandlers.ofString()).body()).contains("digits");
    assertThatThrownBy(() -> https.send(describe(OTHER_HOST, key), BodyHandlers.ofString()))
        .isInstanceOf(SSLHandshakeException.class);

    run(
        List.of(
            "node",
            "certify",
            "node-1",
            "--host=" + OTHER_HOST,
            "--node=" + HOST + ":" + ports.api(),
            "--operator-key=" + mesh.resolve("operator.key")));
    Awaitility.await("the node to show its new certificate")
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(SSLHandshakeException.class)
        .until(() ->
            https.send(describe(OTHER_HOST, key), BodyHandlers.ofString()).statusCode() == 200);

    Files.delete(mesh.resolve("ca.key"));
    Command replaced =
        run(
            List.of(
                "node",
                "certify",
                "--new-authority",
                "--node=" + HOST + ":" + ports.api(),
                "--operator-key=" + mesh.resolve("operator.key")));
    assertThat(replaced.out()).containsPattern("certified node-1 for .*" + OTHER_HOST);
  }

  private HttpRequest describe(String host, String key) {
    return HttpRequest.newBuilder(
            URI.create("https://%s:%d/v2/models/digits".formatted(host, ports.http())))
        .timeout(LIMIT)
        .header("Authorization", "Bearer " + key)
        .build();
  }

  private static SSLContext trusting(Path authority) throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    try (InputStream in = Files.newInputStream(authority)) {
      store.setCertificateEntry(
          "mesh", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }
}
