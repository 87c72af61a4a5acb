// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.RealMesh;
import io.rhizome.it.ReleasedDistribution;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades a fleet that the last release runs, with a {@code Site} for each ship. */
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: .ci/nightly upgrades")
final class FleetUpgradeIT {
  /** The fewest priced sites that are leaves. */
  private static final int SHIPS = 4;

  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final String SITE =
      "{kind: Site, name: ship%d, spec: {tier: edge, region: sea, links: [{to: hq, pricePerGb: 8, monthlyCapGb: 100}]}}";

  private final Checkout checkout = Checkout.find();

  @Test
  void worksWhileItsReleasesAreMixedAndHealsAfterwards(@TempDir Path directory) throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    Path old = new ReleasedDistribution(checkout).unpackInto(directory.resolve("old"));
    try (WanMesh mesh =
        WanMesh.createWith(
            checkout, old, bed -> List.of(bed.addSite("hq", WanLink.ofMillis(0)).addHost()))) {
      mesh.setUp(() -> {
        found(mesh, old);
        // A new ship first meets an old head office.
        for (List<Integer> wave : List.of(List.of(2), List.of(1), List.of(3, 4, 5))) {
          upgrade(wave.stream().map(mesh::node).toList());
          assertWorks(mesh, "key-" + wave.get(0));
        }
        assertHealed(mesh);
        return mesh;
      });
    }
  }

  private void found(WanMesh mesh, Path launcher) throws IOException, InterruptedException {
    mesh.node(1).process().useLauncher(launcher);
    mesh.startAll();
    mesh.awaitMembers();
    mesh.node(1).pushDigits();
    mesh.node(1)
        .tryToApply(
            IntStream.rangeClosed(1, SHIPS)
                .mapToObj(SITE::formatted)
                .collect(Collectors.joining("\n---\n")))
        .orThrow();
    for (int i = 1; i <= SHIPS; i++) {
      String token =
          operate(mesh, "token", "create", "--label", "site=ship" + i, "--label", "region=sea");
      WanNode ship = mesh.add(mesh.bed().addNatSite("ship" + i, WanLink.ofMillis(50)).addHost());
      ship.process().useLauncher(launcher);
      ship.process().join(token);
      ship.awaitReady();
    }
    awaitStatus(mesh, mesh.clientKey(), 200);
  }

  private void upgrade(List<WanNode> nodes) throws IOException, InterruptedException {
    for (WanNode node : nodes) {
      node.process().terminate();
      assertThat(node.process().awaitExit(LIMIT)).isZero();
      node.process().useLauncher(checkout.launcher());
      node.start();
    }
  }

  /** Every node uses the head office's model, and follows the changes of a key. */
  private void assertWorks(WanMesh mesh, String keyName) throws IOException {
    String key = operate(mesh, "key", "create", keyName);
    awaitStatus(mesh, key, 200);
    operate(mesh, "key", "rm", keyName);
    awaitStatus(mesh, key, 401);
  }

  private void awaitStatus(WanMesh mesh, String key, int status) throws IOException {
    byte[] image = Files.readAllBytes(checkout.sevenImage());
    for (WanNode node : mesh.nodes()) {
      HttpRequest request =
          node.request("/v2/models/digits/infer", key)
              .POST(HttpRequest.BodyPublishers.ofByteArray(image))
              .build();
      await()
          .untilAsserted(() -> {
            HttpResponse<String> answer =
                node.http().send(request, HttpResponse.BodyHandlers.ofString());
            assertThat(answer.statusCode())
                .as("%s: %s", node.name(), answer.body())
                .isEqualTo(status);
          });
    }
  }

  private static void assertHealed(WanMesh mesh) {
    await()
        .untilAsserted(() ->
            assertThat(
                    new ObjectMapper()
                        .readTree(mesh.node(1).get("/admin/v1/policy/status").body())
                        .required("voters"))
                .singleElement()
                .asString()
                .contains(mesh.node(1).process().key().id().toString()));
    // A ship follows only itself and the head office.
    await()
        .untilAsserted(() ->
            assertThat(
                    mesh.node(2)
                        .get("/metrics")
                        .body()
                        .lines()
                        .filter(line -> line.startsWith("rhizome_members{status=\"alive\"}")))
                .singleElement()
                .asString()
                .containsPattern(" 2\\b"));
  }

  private static String operate(WanMesh mesh, String... arguments) {
    return RealMesh.repeatUntilDone(() -> mesh.node(1).tryToOperateInProcess(arguments))
        .out()
        .strip();
  }

  private static ConditionFactory await() {
    return Awaitility.await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(1))
        .ignoreExceptionsInstanceOf(IOException.class)
        .atMost(LIMIT);
  }
}
