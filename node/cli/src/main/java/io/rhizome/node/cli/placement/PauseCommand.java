// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.placement;

import io.rhizome.node.cli.options.EffectsQuestion;
import io.rhizome.node.cli.options.NodesChoice;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.PauseNodeRequest;
import io.rhizome.v1.PreviewActionRequest;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome node pause}: stops a node from running new requests. */
@Command(
    name = "pause",
    description = {
      "Stop running new requests on a node, until `rhizome node resume` or a restart.",
      "Running requests finish. Then the machine's Ollama and the node unload their language models, and those on GPUs.",
      "The node stays in the mesh and forwards its clients' requests. Its owner needs no operator key."
    })
public class PauseCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodesChoice target = new NodesChoice();
  @Mixin EffectsQuestion question = new EffectsQuestion();

  /** True if this command pauses the node, false if it resumes it. */
  boolean paused() {
    return true;
  }

  @Override
  public Integer call() throws Exception {
    Identity operator = target.node.loadOperatorOrOwner();
    return target.onEach(
        spec.commandLine().getErr(),
        (client, prefix) -> {
          if (paused()) {
            question.confirm(
                client,
                PreviewActionRequest.newBuilder().setAction("pause"),
                spec.commandLine().getErr());
          }
          var _ =
              client
                  .adminWithProof(operator)
                  .pauseNode(
                      PauseNodeRequest.newBuilder()
                          .setPaused(paused())
                          .setFreeMemory(paused())
                          .build());
          String done = paused() ? "paused " : "resumed ";
          spec.commandLine().getOut().println(prefix + done + client.name());
          return 0;
        });
  }
}
