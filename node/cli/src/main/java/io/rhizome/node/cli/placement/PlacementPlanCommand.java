// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.placement;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.options.PluginOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.ResourceFiles;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.v1.PlacementOverview;
import io.rhizome.v1.PreviewPlacementRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome placement plan}: the moves that placement would make now. */
@Command(name = "plan", description = "Show what would move and why; change nothing.")
final class PlacementPlanCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PluginOption plugins = new PluginOption();
  @Mixin NodeOption node = new NodeOption();

  @Option(
      names = {"-f", "--file"},
      paramLabel = "FILE|DIR",
      description = "Plan as if these Placement documents were applied; takes an operator's key.")
  @Nullable Path file;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() throws IOException, StatusException {
    plugins.load();
    PreviewPlacementRequest drafts = file == null ? null : drafts(file);
    PrintWriter out = spec.commandLine().getOut();
    try (NodeClient client = node.connect()) {
      PlacementOverview overview =
          drafts == null
              ? client.placementOverview()
              : client.placement(node.operator.load()).previewPlacement(drafts);
      if (json) {
        out.println(Json.document(Json.of(overview)));
      } else {
        PlacementText.printPlan(overview, out);
      }
    }
    return 0;
  }

  private PreviewPlacementRequest drafts(Path source) throws IOException {
    PreviewPlacementRequest.Builder request = PreviewPlacementRequest.newBuilder();
    for (ResourceDocument document : ResourceFiles.read(source)) {
      if (document.key().kind().equals(Kind.PLACEMENT.text())) {
        request.putPlacements(document.key().name(), document.body());
      } else {
        spec.commandLine()
            .getErr()
            .println(
                "warning: " + document.key() + " is not a Placement; the plan uses what is stored");
      }
    }
    return request.build();
  }
}
