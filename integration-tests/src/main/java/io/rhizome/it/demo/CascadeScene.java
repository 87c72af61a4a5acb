// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.demo;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;

/** The demo scene in which a small model answers, and only doubtful digits go to the large one. */
final class CascadeScene {
  private static final int EDGE = 2;
  private static final String SMALL = "small";
  private static final String CASCADE = "reader";
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final String POLICY =
      """
      kind: Pipeline
      name: reader
      spec:
        steps:
          - model: small
            escalate: {model: digits, when: {scoreBelow: 0.9}}
      """;

  /** The numbers of digits that a model got right, and that it passed on. */
  record Tally(int right, int escalated) {
    /** True if the large model saw at most a third, and at most one point of accuracy is lost. */
    boolean paysOff(Digits digits) {
      return 3 * escalated <= digits.size()
          && 100 * (digits.correctInPyTorch() - right) <= digits.size();
    }
  }

  private CascadeScene() {}

  /** Pushes the small model, applies the cascade, and returns the cascade's tally. */
  static Tally run(Checkout checkout, LocalMesh mesh, Digits digits, Narrator narrator)
      throws IOException, InterruptedException {
    narrator.step(
        "a cascade: a small model on %s answers, unless it is in doubt", mesh.node(EDGE).name());
    POLICY.lines().forEach(line -> narrator.line("%s", line));
    Path file = Files.writeString(mesh.directory().resolve("cascade.yaml"), POLICY);
    mesh.operate(EDGE, "apply", "-f", file.toString());
    mesh.pushDigits(EDGE, checkout.smallDigitsModel(), SMALL, Digits.steps());
    Awaitility.await("the cascade")
        .atMost(LIMIT)
        .ignoreExceptions()
        .untilAsserted(() -> ask(mesh, digits, CASCADE, 0));

    narrator.line(
        "the small model alone: %d of %d right", tally(mesh, digits, SMALL).right(), digits.size());
    Tally cascade = tally(mesh, digits, CASCADE);
    narrator.line(
        "the cascade: %d right; only %d went on to the large model, which alone gets %d",
        cascade.right(), cascade.escalated(), digits.correctInPyTorch());
    return cascade;
  }

  private static Tally tally(LocalMesh mesh, Digits digits, String model) {
    int right = 0;
    int escalated = 0;
    for (int i = 0; i < digits.size(); i++) {
      ModelInferResponse answer = ask(mesh, digits, model, i);
      right += digits.isRight(i, answer) ? 1 : 0;
      escalated += answer.containsParameters("rhizome_escalation") ? 1 : 0;
    }
    return new Tally(right, escalated);
  }

  private static ModelInferResponse ask(LocalMesh mesh, Digits digits, String model, int image) {
    ModelInferRequest request = digits.imageRequest(image).toBuilder().setModelName(model).build();
    return mesh.client(EDGE).infer(request, LIMIT);
  }
}
