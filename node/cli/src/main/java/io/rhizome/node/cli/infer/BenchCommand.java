// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.keys.Identity;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Durations;
import io.rhizome.v1.BenchResult;
import io.rhizome.v1.RunBenchRequest;
import io.rhizome.v1.RunBenchResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome model bench}: lets a node raise the load on a model, and prints each step. */
@Command(
    name = "bench",
    description =
        "Find how many users a model serves at once, with load that yields to real requests. Needs an operator's key.")
public final class BenchCommand implements Callable<Integer> {
  /** The time beyond the test's own limit for its answer to arrive. */
  private static final Duration MARGIN = Duration.ofMinutes(2);

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice node = new NodeChoice();

  @Parameters(paramLabel = "MODEL", description = "The model's name.")
  String model = "";

  @Option(
      names = "--samples",
      paramLabel = "PATH",
      description =
          "A file or folder, repeatable: .txt with a text in each line, .json or .jsonl with request bodies, or images or recordings (default: made ones).")
  List<Path> samples = List.of();

  @Option(
      names = "--max-users",
      paramLabel = "N",
      description = "The most requests at a time, up to 512 (default: 256).")
  int maxUsers = 256;

  @Option(
      names = "--step",
      paramLabel = "DURATION",
      description = "The least time of each step (default: 5s).")
  String step = "5s";

  @Option(
      names = "--max-time",
      paramLabel = "DURATION",
      description = "The most time of the whole test, up to 30m (default: 5m).")
  String maxTime = "5m";

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() throws IOException {
    RunBenchRequest.Builder request =
        RunBenchRequest.newBuilder()
            .setModel(model)
            .setMaxUsers(maxUsers)
            .setStepMillis(millis("--step", step))
            .setMaxMillis(millis("--max-time", maxTime));
    BenchSamples.addTo(request, samples, spec.commandLine().getErr());
    Identity operator = node.node.operator.load();
    try (NodeClient client = node.connect()) {
      try {
        return print(
            client
                .bench(operator)
                .withDeadlineAfter(
                    request.getMaxMillis() + MARGIN.toMillis(), TimeUnit.MILLISECONDS)
                .runBench(request.build()));
      } catch (StatusRuntimeException e) {
        if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
          throw e;
        }
        throw new ConfigException(
            "%s, or the node that was called, runs release 0.6; name an upgraded node with --node"
                .formatted(client.name()),
            e);
      }
    }
  }

  private static int millis(String option, String text) {
    return Durations.parse(text)
        .map(duration -> (int) Math.min(duration.toMillis(), Integer.MAX_VALUE))
        .orElseThrow(() ->
            new ConfigException(
                "%s must be a duration such as 10s or 2m, not '%s'".formatted(option, text)));
  }

  private int print(Iterator<RunBenchResponse> messages) {
    PrintWriter out = spec.commandLine().getOut();
    BenchText text = new BenchText(json ? spec.commandLine().getErr() : out);
    ObjectNode all = Json.MAPPER.createObjectNode();
    ArrayNode steps = all.putArray("steps");
    BenchResult result = BenchResult.getDefaultInstance();
    while (messages.hasNext()) {
      RunBenchResponse message = messages.next();
      if (message.hasWorkload()) {
        all.put("workload", message.getWorkload());
        text.printWorkload(message.getWorkload());
      } else if (message.hasStep()) {
        steps.add(Json.of(message.getStep()));
        text.printStep(message.getStep());
      } else {
        result = message.getResult();
        text.printResult(result);
      }
    }
    if (json) {
      out.println(Json.document(all.set("result", Json.of(result))));
    }
    return result.hasKnee() ? 0 : ExitStatus.FAILED;
  }
}
