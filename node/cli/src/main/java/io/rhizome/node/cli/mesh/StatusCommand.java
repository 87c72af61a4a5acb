// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.PageOption;
import io.rhizome.node.cli.output.EngineModels;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.text.Suggestions;
import io.rhizome.v1.AttachedEngine;
import io.rhizome.v1.Gpu;
import io.rhizome.v1.ListProblemsRequest;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PairedComputer;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StatusResponse;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome status}: prints the problems of the mesh, and a node's status. */
@Command(
    name = "status",
    description =
        "Show what is wrong in the mesh, and a node's load, request counts and memory; or the requests of a site, a region or the mesh, also by key.")
public final class StatusCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice node = new NodeChoice();

  @Mixin ReportStatus reports = new ReportStatus();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      description = "List each problem of this kind, such as site-absent, and no others.")
  String kind = "";

  @Mixin PageOption page = new PageOption();

  @Override
  public Integer call() {
    return node.node.readOrRetryAsOwner(this::print);
  }

  private int print() {
    try (NodeClient client = node.connect()) {
      if (reports.isWanted()) {
        if (!json && !reports.wantsOnlyUse()) {
          readProblems(client).print(spec.commandLine().getOut(), page);
        }
        reports.print(client, json, spec.commandLine().getOut(), spec.commandLine().getErr());
        return 0;
      }
      StatusResponse status = client.admin().status(StatusRequest.getDefaultInstance());
      PrintWriter out = spec.commandLine().getOut();
      ProblemList problems = readProblems(client);
      if (json) {
        out.println(Json.document(Json.of(status).set("mesh", problems.toJson())));
        return 0;
      }
      problems.print(out, page);
      Table table = new Table("node", status.getName() + " (" + status.getNodeId() + ")");
      table.row("version", status.getVersion());
      table.row("up for", upFor(Duration.ofMillis(status.getUptimeMillis())));
      table.row("addresses", "api " + status.getApiAddress() + "  mesh " + status.getMeshAddress());
      if (!status.getStableName().isEmpty()) {
        String lacking = String.join(", ", status.getUncertifiedHostsList());
        table.row(
            "stable name",
            status.getStableName()
                + (lacking.isEmpty() ? "" : " (the certificate does not name " + lacking + ")"));
      }
      if (status.hasSiteName()) {
        table.row("site's name", status.getSiteName());
      }
      if (status.getRelaysCount() > 0) {
        table.row(
            "relays",
            String.join(", ", status.getRelaysList()) + " (peers cannot connect to this node)");
      }
      table.row("members", status.getMembersUsable() + " usable of " + status.getMembersKnown());
      if (status.getPairedComputersCount() > 0) {
        table.row(
            "clients",
            status.getPairedComputersList().stream()
                .map(PairedComputer::getName)
                .collect(Collectors.joining(", ")));
      }
      table.row("engines", engines(client, status));
      table.row(
          "load",
          String.format(
              Locale.ROOT,
              "%d of %d in flight, queue %.2f ms, service %.2f ms",
              status.getInFlight(),
              status.getLimit(),
              status.getQueueMicros() / 1000.0,
              status.getServiceMicros() / 1000.0));
      table.row(
          "requests",
          String.format(
              Locale.ROOT,
              "%d served here, %d forwarded, %d failed, %d retries",
              status.getServed(),
              status.getForwarded(),
              status.getFailed(),
              status.getRetries()));
      table.row("cores", Integer.toString(status.getCores()));
      for (int i = 0; i < status.getGpusCount(); i++) {
        Gpu gpu = status.getGpus(i);
        table.row("gpu:" + i, gpu.getName() + ", " + GpuText.of(gpu));
      }
      table.row("memory", String.format(Locale.ROOT, "%d MiB", status.getRssBytes() >> 20));
      if (status.getOperators() == 1) {
        table.row(
            "operators",
            "only one key is known, and without it nobody can change the mesh; run `rhizome operator recovery-code`");
      }
      table.row("problems", problems.summary());
      if (problems.isEmpty()) {
        // The node's own faults must show even if it could not list those of the mesh.
        status.getWarningsList().forEach(warning -> table.row("warning", warning));
      }
      table.print(out);
      return 0;
    }
  }

  private ProblemList readProblems(NodeClient client) {
    List<String> known = Stream.of(ProblemKind.values()).map(ProblemKind::label).toList();
    if (!kind.isEmpty() && !known.contains(kind)) {
      // A node of a later release may know it, so this is no error.
      spec.commandLine()
          .getErr()
          .println(
              "warning: --kind '%s' is unknown%s"
                  .formatted(kind, Suggestions.suggestion("", kind, known)));
    }
    return ProblemList.read(
        client,
        ListProblemsRequest.newBuilder()
            .setSummary(!json)
            .setWithAlerts(true)
            .setKind(kind)
            .setSite(Objects.requireNonNullElse(reports.history.site, ""))
            .setOffset(page.offset(ProblemList.MAX_PRINTED))
            .setLimit(json && !page.isSet() ? 0 : ProblemList.MAX_PRINTED)
            .build());
  }

  /** Lists the attached engines. The node's own follow, unless it serves only through those. */
  private static String engines(NodeClient client, StatusResponse status) {
    List<String> engines = new ArrayList<>();
    boolean withOwn = true;
    try {
      for (AttachedEngine engine : client.listEngines().getEnginesList()) {
        engines.add(
            "%s at %s (%s)"
                .formatted(
                    engine.getKind().isEmpty() ? "an engine" : engine.getKind(),
                    engine.getUrl(),
                    engine.getState().toLowerCase(Locale.ROOT)));
      }
      withOwn = engines.isEmpty() || holdsModelFiles(client);
    } catch (StatusRuntimeException e) {
      // The rest of the status is worth showing, and `engine ls` reports this failure.
    }
    if (withOwn) {
      engines.addAll(status.getEnginesList());
    }
    return String.join(", ", engines);
  }

  private static boolean holdsModelFiles(NodeClient client) {
    return !client.nodes().stream()
        .filter(NodeInfo::getSelf)
        .flatMap(self -> self.getModelsList().stream())
        .allMatch(EngineModels::includes);
  }

  private static String upFor(Duration time) {
    return String.format(
        Locale.ROOT, "%dh %02dm %02ds", time.toHours(), time.toMinutesPart(), time.toSecondsPart());
  }
}
