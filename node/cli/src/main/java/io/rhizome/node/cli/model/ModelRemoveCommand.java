// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.EffectsQuestion;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.v1.PreviewActionRequest;
import io.rhizome.v1.RemoveModelRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code rhizome model rm}: deletes a model's files from a node. */
@Command(name = "rm", description = "Delete a model's files from a node that does not serve it.")
public final class ModelRemoveCommand extends ModelVersionsCommand {
  @Mixin EffectsQuestion question = new EffectsQuestion();

  private boolean pushedOnly;

  ModelRemoveCommand() {
    super("removed %d version(s) of %s from %s");
  }

  /** A node that is asked after the last pushed copy is gone would delete Ollama's namesake. */
  @Override
  public Integer call() throws Exception {
    if (everywhere) {
      try (NodeClient asked = target.node.connect()) {
        pushedOnly =
            asked.nodes().stream()
                .flatMap(node -> node.getModelsList().stream())
                .anyMatch(held ->
                    held.getName().equals(model)
                        && !EngineResidency.isEngineManifest(held.getManifestId()));
      }
      question.confirm(
          "This deletes the files of %s%s from every node that is up, so no copy may be left."
              .formatted(model, version == 0 ? "" : " version " + version),
          "delete everywhere?",
          spec.commandLine().getErr());
    }
    return super.call();
  }

  @Override
  int apply(NodeClient node, Identity operator, String model, long version) throws StatusException {
    if (!everywhere) {
      question.confirm(
          node,
          PreviewActionRequest.newBuilder()
              .setAction("delete")
              .addModels(model)
              .setVersion(version),
          spec.commandLine().getErr());
    }
    return node.adminWithProof(operator)
        .removeModel(
            RemoveModelRequest.newBuilder()
                .setName(model)
                .setVersion(version)
                .setPushedOnly(pushedOnly)
                .build())
        .getRemoved();
  }
}
