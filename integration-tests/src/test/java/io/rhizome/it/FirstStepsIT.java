// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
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
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManagerFactory;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the steps from {@code rhizome mesh init --hosts} to a colleague's first inference. Each
 * command is run as an earlier one printed it. The host is a separate loopback address.
 */
final class FirstStepsIT {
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

  @Test
  void aColleagueGetsAnAnswerAfterFiveCommandsThatWerePrinted() throws Exception {
    Path mesh = parent.resolve("mesh");
    Command init =
        run(
            List.of(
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
            "certify",
            "node-1",
            "--host=" + OTHER_HOST,
            "--node=" + HOST + ":" + ports.api(),
            "--operator-key=" + mesh.resolve("operator.key")));
    Awaitility.await("the node to show its new certificate")
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(SSLHandshakeException.class)
        .until(
            () ->
                https.send(describe(OTHER_HOST, key), BodyHandlers.ofString()).statusCode() == 200);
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
