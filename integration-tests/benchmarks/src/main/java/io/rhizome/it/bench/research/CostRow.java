// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.research;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.ReleasedDistribution;
import io.rhizome.it.bench.Readings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Compares the CPU time and the memory of one large run with those of the last release. */
final class CostRow {
  private static final Duration LIMIT = Duration.ofMinutes(30);
  private static final String SCENARIO =
      "{kind: mesh, duration: 2m, latencies: '%s', workload: {rate: 100, warmUp: 0s}}";

  /** Runs its arguments, and prints their CPU seconds and their peak resident KiB. */
  private static final String MEASURE =
      "import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True, stdout=sys.stderr);"
          + " used = resource.getrusage(resource.RUSAGE_CHILDREN); print([used.ru_utime + used.ru_stime, used.ru_maxrss])";

  private CostRow() {}

  static Readings measure(Checkout checkout, Path matrix) throws IOException, InterruptedException {
    Path earlier =
        new ReleasedDistribution(checkout)
            .unpackInto(
                Files.createTempDirectory(
                        checkout.root().resolve("integration-tests/benchmarks/target"), "cost")
                    .resolve("release"));
    Path scenario =
        Files.writeString(Files.createTempFile("scenario", ".yaml"), SCENARIO.formatted(matrix));
    try {
      JsonNode own = run(checkout, checkout.launcher(), scenario);
      JsonNode other = run(checkout, earlier, scenario);
      return new Readings()
          .with("cpu_s", own.get(0).asDouble())
          .with("earlier_cpu_s", other.get(0).asDouble())
          .with("mib", own.get(1).asDouble() / 1024)
          .with("earlier_mib", other.get(1).asDouble() / 1024)
          .with("cpu_ratio", own.get(0).asDouble() / other.get(0).asDouble())
          .with("memory_ratio", own.get(1).asDouble() / other.get(1).asDouble());
    } finally {
      Files.delete(scenario);
    }
  }

  private static JsonNode run(Checkout checkout, Path launcher, Path scenario)
      throws IOException, InterruptedException {
    List<String> words =
        List.of("python3", "-c", MEASURE, launcher.toString(), "sim", "run", scenario.toString());
    return Command.run(checkout.root(), LIMIT, words).orThrow().json();
  }
}
