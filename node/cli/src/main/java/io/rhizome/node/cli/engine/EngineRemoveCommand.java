// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.engine;

import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.EffectsQuestion;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.engines.http.EngineAddress;
import io.rhizome.node.keys.Identity;
import io.rhizome.text.Urls;
import io.rhizome.v1.AttachedModel;
import io.rhizome.v1.DetachEngineRequest;
import io.rhizome.v1.PreviewActionRequest;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome engine rm URL}: detaches an engine without stopping it. */
@Command(
    name = "rm",
    description =
        "Detach an engine from a node. The engine keeps running and finishes its requests.")
final class EngineRemoveCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = new NodeChoice();
  @Mixin EffectsQuestion question = new EffectsQuestion();

  @Parameters(paramLabel = "URL", description = "The engine's address, as `engine ls` shows it.")
  String url = "";

  @Override
  public Integer call() throws IOException, StatusException {
    Identity operator = target.node.loadOperatorOrOwner();
    try (NodeClient client = target.connect()) {
      question.confirm(
          client,
          PreviewActionRequest.newBuilder().setAction("detach").addAllModels(modelsOf(client)),
          spec.commandLine().getErr());
      var _ =
          client
              .engines(operator)
              .detachEngine(DetachEngineRequest.newBuilder().setUrl(url).build());
      spec.commandLine()
          .getOut()
          .println("detached " + Urls.withoutLogins(url) + " from " + client.name());
      return 0;
    }
  }

  /** Returns the models that no other engine of the node has. */
  private List<String> modelsOf(NodeClient client) {
    try {
      EngineAddress address = EngineAddress.parse(url);
      Set<String> going = new LinkedHashSet<>();
      Set<String> staying = new HashSet<>();
      for (var engine : client.listEngines().getEnginesList()) {
        Set<String> names = EngineAddress.parse(engine.getUrl()).equals(address) ? going : staying;
        engine.getModelsList().stream().map(AttachedModel::getName).forEach(names::add);
      }
      going.removeAll(staying);
      return List.copyOf(going);
    } catch (StatusRuntimeException | IllegalArgumentException e) {
      // The caller may lack a key to read. Any other fault shows in the detach itself.
      return List.of();
    }
  }
}
