// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.drift;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.DriftAnswer;
import io.rhizome.v1.DriftQuery;
import io.rhizome.v1.DriftStatus;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome drift show}: prints the scores, and the features that moved. */
@Command(
    name = "show",
    aliases = "ls",
    description = "Show the scores by model and site. Above 1 is drift.")
final class DriftShowCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin DriftOptions options = new DriftOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "MODEL",
      description = "Only this model, with the features that moved.")
  String model = "";

  @Override
  public Integer call() {
    DriftQuery.Builder query = DriftQuery.newBuilder().setModel(model);
    Optional.ofNullable(options.site).ifPresent(query::setSite);
    try (NodeClient client = options.node.connect()) {
      DriftAnswer answer = client.drift().listDrift(query.build());
      PrintWriter out = spec.commandLine().getOut();
      options.print(
          answer, "no samples yet; requests show here about a minute after they succeed", out);
      if (!options.json && !model.isEmpty()) {
        answer.getStatusesList().forEach(status -> printMoved(status, out));
      }
      return 0;
    }
  }

  private static void printMoved(DriftStatus status, PrintWriter out) {
    Table table = new Table("SCORE", "FEATURE");
    status.getFeaturesList().stream()
        .filter(feature -> feature.getScore() > 1)
        .forEach(feature ->
            table.row(DriftOptions.score(feature.getScore()), DriftOptions.describe(feature)));
    if (status.getScore() > 1 && !status.getWithheld()) {
      out.printf(
          "%n%s of %s%s%n",
          DriftOptions.sideOf(status),
          DriftOptions.nameOf(status),
          status.getSite().isEmpty() ? "" : " at " + status.getSite());
      table.print(out);
    }
  }
}
