// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wide;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** One node with default settings, and the commands with which a user runs a job on it. */
record JobNode(LocalMesh mesh) implements MeshRow.Workload {
  static final String MODEL = "timed";
  private static final Duration LIMIT = Duration.ofMinutes(30);

  /** A row on a node of its own, so that the opening of the job store counts. */
  interface Row extends MeshRow<JobNode> {
    @Override
    default Object kind() {
      return this;
    }

    @Override
    default JobNode createMesh(Checkout checkout) throws IOException, InterruptedException {
      LocalMesh mesh = LocalMesh.create(checkout, 1);
      return mesh.setUp(() -> {
        mesh.startAll();
        return new JobNode(mesh);
      });
    }
  }

  /** Runs {@code model push} or {@code model pull} with these words. */
  void publish(String... words) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(mesh.checkout().launcher().toString(), "model"));
    command.addAll(List.of(words));
    command.addAll(
        List.of(
            "--name",
            MODEL,
            "--node",
            mesh.node(1).address(),
            "--operator-key",
            mesh.operatorKey().toString()));
    run(command);
  }

  /** Runs a job on a file, writes its results to another, and returns the seconds of both steps. */
  Readings runJob(String input, String output, String resultOptions)
      throws IOException, InterruptedException {
    double run = timeCommand("job submit %s %s --id timed --wait".formatted(MODEL, input));
    double read = timeCommand("job results timed %s >%s".formatted(resultOptions, output));
    return new Readings().with("submit_s", run).with("results_s", read).with("job_s", run + read);
  }

  private double timeCommand(String words) throws IOException, InterruptedException {
    String line = "\"$0\" " + words + " --node " + mesh.node(1).address();
    return time(List.of("sh", "-c", line, mesh.checkout().launcher().toString()));
  }

  /** Runs a command in the mesh's directory, and returns its seconds. */
  double time(List<String> words) throws IOException, InterruptedException {
    long begun = System.nanoTime();
    run(words);
    return (System.nanoTime() - begun) / 1e9;
  }

  /** Runs a command in the mesh's directory, and returns its output. */
  String run(List<String> words) throws IOException, InterruptedException {
    return Command.run(mesh.directory(), LIMIT, words).orThrow().out();
  }
}
