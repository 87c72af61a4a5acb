// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.rhizome.node.cli.options.NodesChoice;
import io.rhizome.v1.LoadModelRequest;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome model load}: makes a node serve a model, fetching it from a holder if need be. */
@Command(
    name = "load",
    description = "Load a model on nodes, which fetch missing files from their peers.")
public final class ModelLoadCommand implements Callable<Integer> {

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodesChoice target = new NodesChoice();

  @Parameters(paramLabel = "MODEL", description = "The model's name, or Ollama's.")
  String model = "";

  @Option(
      names = {"--version", "--model-version"},
      paramLabel = "N",
      description = "The model version (default: newest).")
  long version;

  @Option(
      names = "--device",
      paramLabel = "DEVICE",
      description = {
        "auto, cpu or a GPU such as gpu:0; applies until the model is unloaded (default: the node's",
        "executor.device)."
      })
  String device = "";

  @Option(names = "--json", description = "Print each step as a line of JSON.")
  boolean json;

  @Override
  public Integer call() throws Exception {
    LoadModelRequest request =
        LoadModelRequest.newBuilder().setName(model).setVersion(version).setDevice(device).build();
    return new ModelLoad(spec, request, json).runOn(target);
  }
}
