// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.rollout;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.text.Names;
import io.rhizome.node.base.text.TransferPace;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.text.Printable;
import io.rhizome.v1.ListRolloutsResponse;
import io.rhizome.v1.RolloutFetchInfo;
import io.rhizome.v1.RolloutInfo;
import io.rhizome.v1.RolloutWaveInfo;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome rollout status}: the waves and the verdict of each rollout. */
@Command(
    name = "status",
    description = "List the waves of each rollout, and say why it waits or has ended.")
final class RolloutStatusCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  private static final int MAX_NAMED_SITES = 12;

  @Override
  public Integer call() {
    ListRolloutsResponse status;
    try (NodeClient client = node.connect()) {
      status = client.rollouts();
    }
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(Json.document(Json.of(status)));
    } else if (status.getRolloutsCount() + status.getWarningsCount() == 0) {
      out.println("policy has no Rollout; `rhizome rollout start MODEL` writes one");
    } else {
      status.getRolloutsList().forEach(rollout -> print(rollout, out));
      status
          .getWarningsList()
          .forEach(warning -> out.println("warning: " + Printable.escape(warning)));
    }
    return 0;
  }

  private static void print(RolloutInfo rollout, PrintWriter out) {
    out.println(
        Printable.escape(
            "%s, version %d to %d: %s"
                .formatted(
                    rollout.getModel(),
                    rollout.getFromVersion(),
                    rollout.getToVersion(),
                    rollout.getPhase().toLowerCase(Locale.ROOT))));
    if (!rollout.getReason().isEmpty()) {
      out.println(Printable.escape(rollout.getReason()));
    }
    if (!rollout.getWaitingFor().isEmpty()) {
      out.println("waiting: " + Printable.escape(rollout.getWaitingFor()));
    }
    Table table = new Table("WAVE", "STATE", "NODES", "OLD COPIES", "NEW COPIES", "SITES");
    for (int i = 0; i < rollout.getWavesCount(); i++) {
      RolloutWaveInfo wave = rollout.getWaves(i);
      table.row(
          String.valueOf(i + 1),
          wave.getSkipped() && wave.getState().equals("PROMOTED")
              ? "skipped"
              : wave.getState().toLowerCase(Locale.ROOT),
          String.valueOf(wave.getNodes()),
          String.valueOf(wave.getOldCopies()),
          String.valueOf(wave.getNewCopies()),
          i == rollout.getWavesCount() - 1 ? "(all unlisted)" : sites(wave));
    }
    table.printWrapped(out);
    rollout.getWavesList().stream()
        .map(RolloutWaveInfo::getOutcome)
        .filter(outcome -> !outcome.isEmpty() && !outcome.equals(rollout.getReason()))
        .forEach(outcome -> out.println(Printable.escape(outcome)));
    for (RolloutFetchInfo fetch : rollout.getFetchesList()) {
      String progress =
          TransferPace.describe(
              fetch.getBytesDone(), fetch.getBytesTotal(), fetch.getBytesPerSecond());
      out.println(Printable.escape(fetch.getNode() + " is fetching: " + progress));
    }
    String model = Printable.escape(rollout.getModel());
    if (rollout.getUnapprovedWave() > 0) {
      out.println("to go on: rhizome rollout approve " + model);
    }
    if (rollout.getPhase().equals("RUNNING")) {
      out.println("to end it now: rhizome rollout complete|revert " + model);
    }
    out.println();
  }

  private static String sites(RolloutWaveInfo wave) {
    return Names.some(wave.getSitesList(), MAX_NAMED_SITES)
        + (wave.getSitesAway() == 0 ? "" : " (" + wave.getSitesAway() + " away)");
  }
}
