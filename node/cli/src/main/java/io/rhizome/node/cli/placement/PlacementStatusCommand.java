// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.placement;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.v1.PlacementOverview;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome placement status}: the copies of each placed model. */
@Command(
    name = "status",
    description = "List the copies of placed models, and say why any are missing.")
final class PlacementStatusCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() {
    PrintWriter out = spec.commandLine().getOut();
    try (NodeClient client = node.connect()) {
      PlacementOverview overview = client.placementOverview();
      if (json) {
        out.println(Json.document(Json.of(overview)));
      } else {
        PlacementText.printStatus(overview, out);
      }
    }
    return 0;
  }
}
