// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drift of the digits model on real nodes, at a site whose zone the model's data may not leave. */
final class DriftIT {
  private static final int INSIDE = 1;
  private static final int OUTSIDE = 2;
  private static final String POLICY =
      """
      {kind: Site, name: shop, spec: {tier: edge, region: eu, residencyZone: eu}}
      ---
      {kind: Site, name: far, spec: {tier: edge, region: eu, residencyZone: us}}
      ---
      {kind: Route, name: digits, spec: {models: digits, residencyZones: [eu]}}
      """;

  @Test
  void findsThatOnlyOnesArriveAcrossARestartAndKeepsTheFeaturesInTheZone(@TempDir Path directory)
      throws Exception {
    Digits digits = Digits.read(Checkout.find().digitsTest());
    Path images = Files.createDirectory(directory.resolve("images"));
    for (int i = 0; i < digits.size(); i++) {
      Files.write(images.resolve(i + ".png"), digits.png(i));
    }
    try (LocalMesh mesh = LocalMesh.create(Checkout.find(), 2, "shop:eu", "far:eu")) {
      mesh.useQuickJit();
      mesh.startAll();
      mesh.awaitMembers();
      mesh.operate(
          INSIDE,
          "apply",
          "-f",
          Files.writeString(directory.resolve("policy.yaml"), POLICY).toString());
      mesh.pushImageDigits(INSIDE);
      assertThat(
              mesh.tryToOperate(INSIDE, "drift", "set", "digits", images.toString(), "--outputs")
                  .out())
          .containsPattern("digits:1 +inputs +shop +waiting .*360 from a file")
          .containsPattern("digits:1 +outputs +shop +waiting .*360 from a file")
          .contains("missing: site far: residencyZones [eu] exclude zone 'us'");

      int[] ones = IntStream.range(0, digits.size()).filter(i -> digits.label(i) == 1).toArray();
      for (int i = 0; i < 400; i++) {
        var _ =
            mesh.client(INSIDE)
                .infer(digits.imageRequest(ones[i % ones.length]), Duration.ofSeconds(30));
      }
      // A node that stops closes its minute, so the test need not wait for that.
      mesh.node(INSIDE).terminate();
      mesh.node(INSIDE).awaitExit(Duration.ofMinutes(1));
      mesh.node(INSIDE).start();
      mesh.node(INSIDE).awaitReady(Duration.ofMinutes(2));

      eventually(() ->
          assertThat(mesh.ask(INSIDE, "drift", "show", "digits").out())
              .containsPattern("inputs +shop +drifting .* pixels ")
              .containsPattern("(?s)outputs +shop +drifting .* classification = 1: share"));
      assertThat(mesh.ask(INSIDE, "status").out())
          .contains("the inputs of model digits version 1 have drifted at site shop")
          .doesNotContain("in pixels");
      eventually(() ->
          assertThat(mesh.ask(OUTSIDE, "drift", "show", "--json").out())
              .contains("drifting", "withheld")
              .doesNotContain("pixels", "classification"));
      assertThat(mesh.operate(OUTSIDE, "drift", "reset", "digits").out())
          .containsPattern("inputs +shop +learning");
      assertThat(mesh.ask(INSIDE, "drift", "show").out()).doesNotContain("drifting");
    }
  }

  private static void eventually(ThrowingRunnable check) {
    await().atMost(Duration.ofMinutes(3)).pollInterval(Duration.ofSeconds(2)).untilAsserted(check);
  }
}
