// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodesChoice;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.TransferDisplay;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.LoadModelProgress;
import io.rhizome.v1.LoadModelRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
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
final class ModelLoadCommand implements Callable<Integer> {
  private static final String FETCHING = "FETCHING";

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodesChoice target = new NodesChoice();

  @Parameters(paramLabel = "MODEL", description = "The model's name.")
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
    Identity key = target.node.operator.load();
    return target.onEach(
        spec.commandLine().getErr(), (client, prefix) -> load(client, key, prefix));
  }

  private int load(NodeClient client, Identity key, String prefix)
      throws IOException, StatusException, InterruptedException {
    LoadModelRequest request =
        LoadModelRequest.newBuilder().setName(model).setVersion(version).setDevice(device).build();
    PrintWriter out = spec.commandLine().getOut();
    BlockingClientCall<?, LoadModelProgress> progress =
        client.adminWithProof(key).loadModel(request);
    TransferDisplay display = TransferDisplay.on(spec.commandLine().getErr(), prefix);
    String last = "";
    while (progress.hasNext()) {
      LoadModelProgress step = progress.read();
      if (step == null) {
        break;
      }
      if (json) {
        out.println(Json.of(step).put("node", client.address().toString()));
        continue;
      }
      if (step.getStage().equals(FETCHING)) {
        display.show(
            step.getBytesDone(),
            step.getBytesTotal(),
            step.getBytesFetched(),
            peers(step.getPeers()));
      }
      String line = prefix + line(step, client);
      if (!line.equals(last)) {
        out.println(line);
        last = line;
      }
    }
    return 0;
  }

  private String line(LoadModelProgress step, NodeClient client) {
    String stage = step.getStage().toLowerCase(Locale.ROOT);
    if (stage.equals("ready")) {
      return "ready: " + model + " version " + step.getVersion() + " on " + client.address();
    }
    return stage;
  }

  private static String peers(int count) {
    return count == 0 ? "" : count == 1 ? ", from 1 peer" : ", from " + count + " peers";
  }
}
