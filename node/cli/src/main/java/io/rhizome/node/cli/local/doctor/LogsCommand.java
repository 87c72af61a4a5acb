// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.Backoff;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.log.LogFiles;
import io.rhizome.node.base.log.LogLine;
import io.rhizome.node.cli.local.setup.MachineSettings;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ReadLogRequest;
import io.rhizome.v1.ReadLogResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome node logs}: prints the end of a node's log, and follows it. */
@Command(
    name = "logs",
    description =
        "Print the end of a node's log, with that of its earlier runs. Needs an operator's key, or DIR.")
public final class LogsCommand implements Callable<Integer> {
  /** The pauses while a followed node is away, in milliseconds. */
  private static final Backoff PAUSES = new Backoff(1_000, 30_000);

  private static final Set<Status.Code> INTERRUPTIONS =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED);

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = new NodeChoice();

  @Parameters(
      arity = "0..1",
      paramLabel = "DIR",
      description = "Read the files of the node in this directory, which need not run.")
  @Nullable Path dir;

  @Option(
      names = {"-n", "--lines"},
      paramLabel = "N",
      description = "The number of past lines (default: 100).")
  int lines = 100;

  @Option(
      names = {"-f", "--follow"},
      description = "Print new lines as they come, also after a restart of the node.")
  boolean follow;

  @Option(names = "--previous", description = "Print only lines from before the node's last start.")
  boolean previous;

  private final ReadLogRequest.Builder request = ReadLogRequest.newBuilder();
  private boolean answered;
  private int failures;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (lines < 0) {
      throw usage("--lines must be at least 0, not " + lines);
    }
    if (follow && previous) {
      throw usage("earlier runs get no new lines; leave out --follow or --previous");
    }
    if (dir == null) {
      askNode(target.node.operator.load());
    } else if (follow
        || previous
        || target.isNamed()
        || spec.commandLine().getParseResult().hasMatchedOption("--node")) {
      throw usage(
          "--on, --node, --follow and --previous ask a running node; leave them out, or " + dir);
    } else {
      NodeConfig config = MachineSettings.find(dir, damaged -> {}).orElseThrow().read();
      List<String> all = readFiles(config);
      if (all.isEmpty()) {
        warn(
            config.data().resolve(LogFiles.DIRECTORY)
                + " has no log; a node writes one when it starts");
      }
      print(all.subList(Math.max(0, all.size() - lines), all.size()));
    }
    return 0;
  }

  /** Reads the end of a node's files. Throws {@link ConfigException} without its sealing key. */
  static List<String> readFiles(NodeConfig config) throws IOException {
    DiskSeal seal = NodeSealing.key(config, System.getenv());
    NodeSealing.requireOpens(seal, config.data());
    return new LogFiles(config.data(), seal).readEnd();
  }

  private void askNode(Identity operator) throws InterruptedException {
    request.setLines(lines).setPrevious(previous).setFollow(follow);
    while (true) {
      try (NodeClient client = target.connect()) {
        if (!new SupportCalls(client, operator).readLog(request.build(), this::show) || !follow) {
          return;
        }
      } catch (StatusRuntimeException e) {
        if (!follow || !answered || !INTERRUPTIONS.contains(e.getStatus().getCode())) {
          throw e;
        }
        if (failures == 0) {
          warn("waiting for the node: " + ErrorText.of(e));
        }
        Thread.sleep(PAUSES.after(failures++));
      }
    }
  }

  /** Returns false if nobody reads the output any more, as after {@code | head}. */
  private boolean show(ReadLogResponse message) {
    if (previous && !answered && lines > 0 && message.getLinesCount() == 0) {
      warn("the node has no lines from before its last start");
    }
    answered = true;
    failures = 0;
    if (message.hasPosition()) {
      request.setAfter(message.getPosition());
    }
    print(message.getLinesList());
    return !spec.commandLine().getOut().checkError();
  }

  private void print(List<String> marked) {
    PrintWriter out = spec.commandLine().getOut();
    marked.forEach(line -> out.println(LogLine.withValues(line)));
  }

  private void warn(String text) {
    spec.commandLine().getErr().println(text);
  }

  private ParameterException usage(String text) {
    return new ParameterException(spec.commandLine(), text);
  }
}
