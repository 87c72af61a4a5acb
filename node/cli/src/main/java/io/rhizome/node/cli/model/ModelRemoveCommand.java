// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.EffectsQuestion;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.v1.ChallengeRequest;
import io.rhizome.v1.PreviewActionRequest;
import io.rhizome.v1.RemoveModelRequest;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code rhizome model rm}: deletes a model's files from a node. */
@Command(
    name = "rm",
    description =
        "Delete a model's files from a node that does not serve it. Deletes a model of the node's Ollama even if it is served.")
public final class ModelRemoveCommand extends ModelVersionsCommand {
  @Mixin EffectsQuestion question = new EffectsQuestion();

  private final List<String> doneNodeIds = new ArrayList<>();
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
    return everywhere
        ? remove(node, operator, model, version)
        : askAndRemove(node, operator, model, version);
  }

  /** The chosen nodes take turns, so that the one with the last copy knows that it has it. */
  private synchronized int askAndRemove(
      NodeClient node, Identity operator, String model, long version) throws StatusException {
    question.confirm(
        node,
        PreviewActionRequest.newBuilder()
            .setAction("delete")
            .addModels(model)
            .setVersion(version)
            .addAllDoneNodeIds(doneNodeIds),
        spec.commandLine().getErr());
    byte[] id =
        node.admin().challenge(ChallengeRequest.getDefaultInstance()).getNodeId().toByteArray();
    int removed = remove(node, operator, model, version);
    doneNodeIds.add(NodeId.of(id).toString());
    return removed;
  }

  private int remove(NodeClient node, Identity operator, String model, long version)
      throws StatusException {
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
