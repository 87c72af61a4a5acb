// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Loads healthy holders with far more clients than they can admit. */
final class CrowdRow implements FaultsRow {
  private static final int CLIENTS = 2_048;
  private static final int REQUEST_BYTES = 4;
  private static final Duration WARM_UP = Duration.ofSeconds(10);

  @Override
  public String name() {
    return "crowd";
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.PLAIN;
  }

  private static Duration length(Scale scale) {
    return scale.seconds(20, 10);
  }

  private static int maxWarmUps(Scale scale) {
    return scale.of(11, 0);
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    %d clients load healthy nodes for %d s. A preceding run of %d s, during JIT compilation,
    is reported separately as cold. Up to %d more such runs, which do not count, follow it until
    the JIT compilers are idle.
    """
        .formatted(CLIENTS, length(scale).toSeconds(), WARM_UP.toSeconds(), maxWarmUps(scale))
        .lines()
        .toList();
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    Readings cold = crowd(mesh, WARM_UP);
    mesh.compilers()
        .warmUpUntilIdle(
            maxWarmUps(scale),
            number ->
                "warm-up %d, %.0f failed".formatted(number, crowd(mesh, WARM_UP).of("failed")));
    Readings warm = crowd(mesh, length(scale));
    return warm.with("cold_failed", cold.of("failed")).with("cold_ejections", cold.of("ejections"));
  }

  private static Readings crowd(FaultMesh mesh, Duration length)
      throws IOException, InterruptedException {
    ErrorCounts errors = new ErrorCounts();
    double before = mesh.counters().ejections();
    RequestWindow all;
    try (ClosedLoop load = mesh.load(CLIENTS, REQUEST_BYTES, errors)) {
      Thread.sleep(length.toMillis());
      all = load.stop();
    }
    double ejections = mesh.counters().ejections() - before;
    errors.lines().forEach(line -> System.out.println("  failed: " + line));
    return all.readings().with("ejections", ejections);
  }
}
