// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.EffectsQuestion;
import io.rhizome.node.cli.options.VectorsOption;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.PreviewActionRequest;
import io.rhizome.v1.UnloadModelRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code rhizome model unload}: stops serving a model on a node. */
@Command(name = "unload", description = "Stop serving a model on a node; its files stay.")
public final class ModelUnloadCommand extends ModelVersionsCommand {
  @Mixin VectorsOption vectors = new VectorsOption();
  @Mixin EffectsQuestion question = new EffectsQuestion();

  ModelUnloadCommand() {
    super("unloaded %d version(s) of %s on %s");
  }

  @Override
  int apply(NodeClient node, Identity operator, String model, long version) throws StatusException {
    if (!everywhere) {
      question.confirm(
          node,
          PreviewActionRequest.newBuilder()
              .setAction("unload")
              .addModels(model)
              .setVersion(version),
          spec.commandLine().getErr());
    }
    return node.adminWithProof(operator)
        .unloadModel(
            UnloadModelRequest.newBuilder()
                .setName(model)
                .setVersion(version)
                .setEverywhere(everywhere)
                .setReplaceVectors(vectors.replace)
                .build())
        .getUnloaded();
  }

  @Override
  void printOutcome(NodeClient node, String prefix) {
    CurrentVersions.ask(node, model)
        .forEach(line -> spec.commandLine().getOut().println(prefix + line));
  }
}
