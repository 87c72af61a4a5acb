// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import io.rhizome.it.Digits;
import io.rhizome.it.InferResponses;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.OperatorKey;
import io.rhizome.it.bench.resources.ProcessCounters;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.v1.LoadModelProgress;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Iterator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Measures one transfer of a model between two nodes. */
final class ModelFetch {
  private static final int FETCHER = 2;
  private static final Duration LOAD_LIMIT = Duration.ofSeconds(60);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(10);
  private static final Pattern LOGGED =
      Pattern.compile(
          "file '[^']*' of (\\S+) version 1 \\S+ is here: (\\d+) of \\2 bytes fetched in (\\d+) ms");

  private ModelFetch() {}

  /** The measurements of one fetch. */
  record Fetched(long bytes, double seconds, double cpuSeconds) {}

  static void force(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
  }

  /** Makes the second node fetch and load a model that the first holds. */
  static Fetched fetch(LocalMesh mesh, OperatorKey operator, String model, Digits digits)
      throws IOException {

    double cpuBefore = cpuSeconds(mesh);
    double cpu = Double.NaN;
    Iterator<LoadModelProgress> steps = operator.load(mesh.client(FETCHER), model, LOAD_LIMIT);
    while (steps.hasNext()) {
      boolean fetching = steps.next().getStage().equals("FETCHING");

      if (!fetching && Double.isNaN(cpu)) {
        cpu = cpuSeconds(mesh) - cpuBefore;
      }
    }
    awaitAnswer(mesh, model, digits);

    MatchResult logged = logged(mesh.node(FETCHER), model);
    return new Fetched(Long.parseLong(logged.group(2)), Long.parseLong(logged.group(3)) / 1e3, cpu);
  }

  /** Returns the CPU time that all nodes have used. */
  static double cpuSeconds(LocalMesh mesh) throws IOException {
    double seconds = 0;
    for (NodeProcess node : mesh.nodes()) {
      seconds += ProcessCounters.cpuSeconds(node.pid());
    }
    return seconds;
  }

  /** Waits until the fetching node serves a correct response from its own copy of the model. */
  private static void awaitAnswer(LocalMesh mesh, String model, Digits digits) {
    ModelInferRequest request = digits.rawRequest(0).toBuilder().setModelName(model).build();
    String wanted = mesh.node(FETCHER).name();
    long end = System.nanoTime() + CALL_LIMIT.toNanos();
    String servedBy = "";
    while (!servedBy.equals(wanted)) {
      if (System.nanoTime() - end > 0) {
        throw new IllegalStateException(wanted + " does not serve " + model);
      }
      ModelInferResponse answer = mesh.client(FETCHER).infer(request, CALL_LIMIT);
      if (!digits.isRight(0, answer)) {
        throw new IllegalStateException("wrong response from " + InferResponses.servedBy(answer));
      }
      servedBy = InferResponses.servedBy(answer);
    }
  }

  /** Finds the log line of the fetch. Only the node knows when the fetch started and ended. */
  private static MatchResult logged(NodeProcess node, String model) throws IOException {
    return LOGGED
        .matcher(Files.readString(node.log()))
        .results()
        .filter(found -> found.group(1).equals(model))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("no fetch of " + model + " in the log"));
  }
}
