// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.cli.local.checks.CheckResult;
import io.rhizome.node.cli.local.checks.Checkup;
import io.rhizome.node.cli.local.checks.StorageCheck;
import io.rhizome.node.cli.local.setup.FirstRun;
import io.rhizome.node.cli.local.setup.MachineSettings;
import io.rhizome.node.cli.options.ConnectState;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.OtherNodes;
import io.rhizome.node.cli.options.UserMesh;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.keys.Identity;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ProblemInfo;
import io.rhizome.v1.ReadLogRequest;
import io.rhizome.v1.RunChecksResponse;
import io.rhizome.v1.RunChecksResponse.Check;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome doctor}: checks what goes wrong on a new machine. */
@Command(
    name = "doctor",
    description = {
      "Check this machine and a node's settings, with a remedy for each fault. Exits 1 if a check fails.",
      "With --on or --node, that running node checks its own machine, which needs an operator's key."
    })
public final class DoctorCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = new NodeChoice();

  @Parameters(
      arity = "0..1",
      paramLabel = "DIR|FILE",
      description =
          "A rhizome.yaml, or its directory (default: the node that `rhizome up` would run).")
  @Nullable Path path;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description =
          "Also write the results, the settings and the end of the log as JSON, without keys, prompts or inputs.")
  @Nullable Path reportFile;

  @Option(names = "--json", description = "Print that report.")
  boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    // The variable RHIZOME_NODE alone does not turn the check away from this machine.
    boolean remote =
        target.isNamed() || spec.commandLine().getParseResult().hasMatchedOption("--node");
    if (remote && path != null) {
      throw new ParameterException(
          spec.commandLine(), "--on and --node ask a running node; leave them out, or " + path);
    }
    BugReport report = remote ? askNode() : checkThisMachine();
    List<Check> results = new ArrayList<>(report.checkup().getChecksList());
    report.problems().forEach(problem -> results.add(toResult(problem).toMessage()));
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(Json.document(report.toJson()));
    } else {
      results.forEach(result -> print(result, out));
    }
    if (reportFile != null) {
      DurableFiles.replacePrivate(reportFile, report.toJson().toPrettyString() + "\n");
    }
    String failed = CheckResult.Level.FAILED.toString();
    return results.stream().anyMatch(result -> result.getLevel().equals(failed))
        ? ExitStatus.FAILED
        : 0;
  }

  private BugReport askNode() throws IOException {
    Identity operator = target.node.operator.load();
    try (NodeClient client = target.connect()) {
      SupportCalls node = new SupportCalls(client, operator);
      RunChecksResponse checkup = node.runChecks();
      List<String> log = new ArrayList<>();
      if (json || reportFile != null) {
        try {
          var _ =
              node.readLog(
                  ReadLogRequest.newBuilder().setLines(BugReport.LOG_LINES).build(),
                  message -> {
                    log.addAll(message.getLinesList());
                    return true;
                  });
        } catch (StatusRuntimeException e) {
          warnOfMissingLog(e);
        }
      }
      return new BugReport(checkup, node.status().getProblemsList(), log);
    }
  }

  private static CheckResult toResult(ProblemInfo problem) {
    return Severity.parse(problem.getSeverity()) == Severity.CRITICAL
        ? CheckResult.failed(problem.getKind(), problem.getSummary(), problem.getRemedy())
        : CheckResult.warning(problem.getKind(), problem.getSummary(), problem.getRemedy());
  }

  private BugReport checkThisMachine() throws IOException, InterruptedException {
    List<CheckResult> results = new ArrayList<>();
    ConfigReport settings = readSettings(results);
    NodeConfig config = settings.read();
    boolean onlyClient =
        path == null
            && ConnectState.isOnlyClient()
            && !Files.exists(Path.of(NodeConfig.FILE))
            && OtherNodes.ofThisUser().joined().isEmpty();
    results.addAll(onlyClient ? ClientChecks.run() : checkNode(settings));
    results.addAll(Checkup.ofMachine(config, GpuChecks.run(config, Checkup.gpuDriver())));
    List<String> log = List.of();
    try {
      log = json || reportFile != null ? LogsCommand.readFiles(config) : log;
    } catch (IOException | ConfigException e) {
      warnOfMissingLog(e);
    }
    return new BugReport(Checkup.describe(settings, results), List.of(), log);
  }

  private void warnOfMissingLog(Exception cause) {
    spec.commandLine().getErr().println("the report has no log: " + ErrorText.of(cause));
  }

  /** Reads the settings with which the node would start. Adds a warning if they are damaged. */
  private ConfigReport readSettings(List<CheckResult> results) throws IOException {
    Optional<ConfigReport> found =
        MachineSettings.find(
            path,
            file ->
                results.add(
                    CheckResult.warning(
                        "settings",
                        file + " is damaged, so those of the last start are checked",
                        "start the node, which restores the file")));
    return found.isPresent()
        ? found.get()
        : FirstRun.preview(UserMesh.ofThisUser(), System.getenv());
  }

  private static List<CheckResult> checkNode(ConfigReport settings) {
    NodeConfig config = settings.read();
    List<CheckResult> results = new ArrayList<>();
    if (!settings.problems().isEmpty()) {
      // The problems quote what the user wrote, which could be a secret.
      results.add(
          CheckResult.failed(
              "settings",
              settings.problems().size() + " wrong",
              "list them with: rhizome config check DIR"));
    }
    CheckResult write = StorageCheck.write(config.data());
    results.add(write);
    boolean running = false;
    try {
      running = DirectoryLock.isHeld(config.data());
      results.addAll(
          running
              ? List.of(CheckResult.ok("ports", "the node is running"))
              : new NetworkChecks(config).ports());
      results.add(StorageCheck.run(config, System.getenv()));
    } catch (IOException e) {
      // A failed write has the same cause, and the right remedy.
      if (write.level() == CheckResult.Level.OK) {
        results.add(
            CheckResult.failed(
                "storage", "cannot use " + e.getMessage(), "run this command as the node's user"));
      }
    }
    try (PeerChecks peers = new PeerChecks(config, System.getenv())) {
      results.addAll(peers.run(running));
    }
    return results;
  }

  private static void print(Check result, PrintWriter out) {
    out.println(
        "%-8s %-13s %s".formatted(result.getLevel(), result.getName(), result.getSummary()));
    if (!result.getRemedy().isEmpty()) {
      out.println("%-22s remedy: %s".formatted("", result.getRemedy()));
    }
  }
}
