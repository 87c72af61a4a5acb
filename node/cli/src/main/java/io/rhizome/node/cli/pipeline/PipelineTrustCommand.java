// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.pipeline;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.PlannedChange;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome pipeline trust}: names the certificate of a camera that was replaced. */
@Command(
    name = "trust",
    description = {
      "Trust the certificate of a pipeline's rtsps:// camera, in place of the earlier one.",
      "It sets source.fingerprint, and removes source.ca and source.verify."
    })
final class PipelineTrustCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(index = "0", paramLabel = "NAME", description = "The pipeline.")
  String name = "";

  @Parameters(
      index = "1",
      paramLabel = "FINGERPRINT",
      description = "The certificate's SHA-256, as `rhizome status` shows it.")
  String fingerprint = "";

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = policy.openExcerpt()) {
      String body =
          view.snapshot()
              .get(Kind.PIPELINE.text(), name)
              .orElseThrow(() ->
                  new ConfigException(
                      "there is no pipeline '%s'; `rhizome pipeline ls` lists them"
                          .formatted(name)))
              .body();
      PlannedChange planned =
          PlannedChange.of(
              ResourceYaml.parse("pipeline trust", withFingerprint(body)).get(0), view.snapshot());
      if (planned.effect() != PlannedChange.Effect.UNCHANGED) {
        var _ = view.propose(List.of(planned.change()));
      }
      String resource = planned.document().key().toString();
      String effect = planned.effect().text();
      ObjectNode json =
          Json.MAPPER.createObjectNode().put("resource", resource).put("effect", effect);
      spec.commandLine()
          .getOut()
          .println(policy.json ? Json.document(json) : resource + " " + effect);
    }
    return 0;
  }

  private String withFingerprint(String body) throws IOException {
    ObjectNode document = Json.MAPPER.createObjectNode();
    document.put("kind", Kind.PIPELINE.text()).put("name", name);
    document.set("spec", Json.MAPPER.readTree(body));
    if (!(document.at("/spec/source") instanceof ObjectNode source)
        || !source.path("rtsp").asText().startsWith("rtsps:")) {
      throw new ConfigException(
          "pipeline '%s' reads no rtsps:// camera, so it has no certificate to trust"
              .formatted(name));
    }
    source.put("fingerprint", fingerprint).remove(List.of("ca", "verify"));
    return document.toString();
  }
}
