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
import picocli.CommandLine.Model.CommandSpec;

/**
 * Asks nodes to load or pull a model, and shows their progress.
 *
 * @param json whether each step is printed as a line of JSON
 */
public record ModelLoad(CommandSpec spec, LoadModelRequest request, boolean json) {
  private static final String FETCHING = "FETCHING";

  /** The manifest id in the last step for a model of Ollama, which has no versions. */
  private static final String NO_MANIFEST = "0".repeat(64);

  /** Returns the exit status. */
  public int runOn(NodesChoice target) throws Exception {
    Identity key = target.node.operator.load();
    return target.onEach(
        spec.commandLine().getErr(), (client, prefix) -> load(client, key, prefix));
  }

  private int load(NodeClient client, Identity key, String prefix)
      throws IOException, StatusException, InterruptedException {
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
            step.getBytesDone(), step.getBytesTotal(), step.getBytesFetched(), peers(step));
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
      String version =
          step.getManifestId().equals(NO_MANIFEST) ? "" : " version " + step.getVersion();
      return "ready: " + request.getName() + version + " on " + client.name();
    }
    return stage;
  }

  /** Says where the bytes come from, so that a copy whose holders are gone does not look busy. */
  static String peers(LoadModelProgress step) {
    // A pull from Ollama's registry has no manifest, and needs no peer.
    boolean needsPeer =
        step.getBytesDone() < step.getBytesTotal() && !step.getManifestId().equals(NO_MANIFEST);
    return switch (step.getPeers()) {
      case 0 -> needsPeer ? ", no peer is sending" : "";
      case 1 -> ", from 1 peer";
      default -> ", from " + step.getPeers() + " peers";
    };
  }
}
