// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Command;
import io.rhizome.it.RealMesh;
import java.io.IOException;
import java.nio.file.Path;

/** The documents and models that the operator of a storm's mesh applies and pushes. */
final class Deployment {
  /** The rule {@code errors} has a short window, so that its alert ends soon after the faults. */
  private static final String DOCUMENTS =
      """
      {kind: Site, name: a, spec: {tier: edge, region: east, residencyZone: home}}
      ---
      {kind: Site, name: b, spec: {tier: edge, region: east, residencyZone: home}}
      ---
      {kind: Site, name: c, spec: {tier: edge, region: west, residencyZone: home}}
      ---
      {kind: Site, name: d, spec: {tier: edge, region: west, residencyZone: abroad}}
      ---
      {kind: Route, name: home, spec: {models: %1$s, residencyZones: [home]}}
      ---
      {kind: Placement, name: %1$s, spec: {model: %1$s, replicas: {min: %2$d, max: %2$d}}}
      ---
      {kind: Receiver, name: pager, spec: {url: "%3$s", tokenSecret: hook}}
      ---
      {kind: Alert, name: errors, spec: {errors: {abovePercent: 5}, window: 1m, minRequests: 10}}
      """;

  private static final String PIPELINE =
      """
      kind: Pipeline
      name: %s
      spec:
        site: %s
        source: {mqtt: "%s", topic: %s}
        steps: [{model: %s}]
        sinks: [{webhook: "%s", tokenSecret: hook}]
      """;

  /** Both versions are sound, so the limits are lifted: neither faults nor load may revert it. */
  private static final String ROLLOUT =
      """
      kind: Rollout
      name: %s
      spec:
        from: 1
        to: 2
        waves: [{sites: [a]}]
        percent: 50
        duration: 20s
        minRequests: 10
        skipAfter: 60s
        maxErrorIncrease: 100
        maxLatencyRatio: 1000
      """;

  private final StormMesh mesh;

  Deployment(StormMesh mesh) {
    this.mesh = mesh;
  }

  /** Installs the models, the policy and the pipeline, and waits until all are in use. */
  void install() throws IOException, InterruptedException {
    Answers.writeModel(modelFile(1), 1);
    Answers.writeModel(modelFile(2), 2);
    applySoon(
        DOCUMENTS.formatted(Layout.PLACED_MODEL, Layout.PLACED_COPIES, mesh.webhookUrl("/alerts")));
    push(Layout.PUSH_HOST, Layout.PLACED_MODEL, 1).orThrow();
    for (String host : Layout.PINNED_HOSTS) {
      push(host, Layout.PINNED_MODEL, 1).orThrow();
    }
    applySoon(
        PIPELINE.formatted(
            Layout.PIPELINE,
            Layout.PIPELINE_SITE,
            mesh.broker().url(),
            PipelineWork.TOPIC,
            Layout.PINNED_MODEL,
            mesh.webhookUrl("/results")));
    mesh.mesh().awaitHolders(Layout.PLACED_MODEL, Layout.PLACED_COPIES);
    mesh.mesh().awaitHolders(Layout.PINNED_MODEL, Layout.PINNED_HOSTS.size());
    mesh.broker().awaitSubscriber(PipelineWork.TOPIC);
  }

  private void applySoon(String yaml) {
    var _ = RealMesh.repeatUntilDone(() -> mesh.at(Layout.PUSH_HOST).apply(yaml));
  }

  private Path modelFile(int version) {
    return mesh.mesh().directory().resolve("version-" + version + ".onnx");
  }

  private Command push(String host, String model, int version)
      throws IOException, InterruptedException {
    String file = modelFile(version).toString();
    return mesh.at(host).operate("model", "push", file, "--name", model, "--version", "" + version);
  }

  /** Tries to start the rollout of version 2. Returns the last command, which may have failed. */
  Command startRollout() throws IOException, InterruptedException {
    Command applied = mesh.at(Layout.PUSH_HOST).apply(ROLLOUT.formatted(Layout.PLACED_MODEL));
    return applied.exit() == 0 ? push(Layout.PUSH_HOST, Layout.PLACED_MODEL, 2) : applied;
  }
}
