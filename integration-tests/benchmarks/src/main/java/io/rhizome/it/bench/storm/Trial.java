// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Checkout;
import io.rhizome.it.Directories;
import io.rhizome.it.bench.Readings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The frame of a storm or a soak: it starts a mesh and its workload, lets something happen to them,
 * and then checks all invariants. The history and the nodes' logs stay in a directory.
 */
final class Trial {
  private static final String DIRECTORY = "integration-tests/benchmarks/target/storms";
  private static final int SHOWN_OF_AN_INVARIANT = 3;
  private static final int SHOWN_CHARS = 600;

  private Trial() {}

  /** The events that accompany the workload. */
  interface Course {
    /** Returns its own readings, once it has ended all its faults. */
    Readings run(StormMesh mesh, Workload workload, History history)
        throws IOException, InterruptedException;
  }

  /**
   * Returns the readings of the course and the workload, and the number of {@code violations}. A
   * trial that cannot go on, such as one whose node does not start again, has a violation too.
   */
  static Readings run(
      Checkout checkout,
      String name,
      StormMesh.Purpose purpose,
      Duration jobRetention,
      Course course)
      throws IOException, InterruptedException {
    Path directory = checkout.root().resolve(DIRECTORY).resolve(name);
    if (Files.exists(directory)) {
      Directories.delete(directory);
    }
    Readings readings = new Readings();
    try (History history = new History(Files.createDirectories(directory))) {
      history.announce(name + ", with its history and logs in " + directory);
      try (StormMesh mesh = StormMesh.start(checkout, purpose, directory);
          Workload workload = new Workload(mesh, history, jobRetention)) {
        history.announce("the nodes are up");
        workload.start();
        history.announce("the workload runs");
        course.run(mesh, workload, history).values().forEach(readings::with);
        workload.checkRecovery();
        workload.readings().values().forEach(readings::with);
        HistoryChecks.check(history.events()).forEach(history::add);
      } catch (IOException | RuntimeException e) {
        history.violate("the run reaches its end", e.toString());
      }
      List<Event.Violation> violations = History.select(history.events(), Event.Violation.class);
      print(violations);
      return readings.with("violations", violations.size());
    }
  }

  private static void print(List<Event.Violation> violations) {
    Map<String, List<Event.Violation>> byInvariant =
        violations.stream()
            .collect(
                Collectors.groupingBy(
                    Event.Violation::invariant, TreeMap::new, Collectors.toList()));
    byInvariant.forEach((invariant, cases) -> {
      System.out.printf("  VIOLATED %d times: %s%n", cases.size(), invariant);
      cases.stream()
          .limit(SHOWN_OF_AN_INVARIANT)
          .map(Event.Violation::evidence)
          .map(text -> text.substring(0, Math.min(text.length(), SHOWN_CHARS)))
          .forEach(text -> System.out.println("    " + text));
    });
  }
}
