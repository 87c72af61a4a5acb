// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Runs commands as a patient operator does: a failed one is repeated through any running node.
 * Checks that repeating works, and that the node which acknowledges a write shows it.
 */
final class Commands {
  /** The kind of the outage in which a node gets a new key. */
  static final String NEW_KEY = "new-key";

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration PAUSE = Duration.ofSeconds(10);

  /** Covers a node's five minutes for moving its copies, and the later steps of a retirement. */
  private static final Duration RUN_LIMIT = Duration.ofMinutes(10);

  /** The failures without a fault that a conflict with other commands can explain. */
  private static final int MAX_FAILURES_IN_CALM = 3;

  /** Ends a run in which a fault outlasts the storm. */
  private static final int MAX_ATTEMPTS = 100;

  private final Stage stage;
  private final World world;
  private final Ledger ledger;
  private final Random random;

  /** The last run of a command, and the node through which it entered. */
  record Run(Program program, MeshNode via) {
    JsonNode json() throws IOException {
      return JSON.readTree(program.out());
    }

    long version() throws IOException {
      return json().required("version").asLong();
    }
  }

  Commands(Stage stage, Ledger ledger) {
    this.stage = stage;
    this.ledger = ledger;
    world = stage.world();
    random = world.random("commands");
  }

  /** The newest version of policy that a command was told. */
  long newestVersion() {
    return ledger.newestAt(world.now());
  }

  /** Runs a command until it succeeds. */
  Run run(String... words) {
    return runUnless(failed -> false, words);
  }

  /** Runs a command until it succeeds, or until it fails in a way that is final. */
  Run runUnless(Predicate<Run> isFinal, String... words) {
    return repeat(via -> stage.mesh().startCommand(via, words), isFinal);
  }

  /** Runs a command that changes policy, and records its version. It must print JSON. */
  Run write(String... words) throws IOException {
    return acknowledge(run(words));
  }

  Run acknowledge(Run run) throws IOException {
    long version = run.version();
    ledger.onAcknowledged(version, world.now());
    stage
        .mesh()
        .admin(run.via(), "policy/status")
        .filter(status -> status.path("version").asLong() < version)
        .ifPresent(status ->
            world.violation(
                "a writer reads its write",
                run.via() + " has " + status + " after " + run.program()));
    return run;
  }

  /**
   * Whether no fault has lasted lately. The operator's own outage for a new key does not count,
   * because it ends only when the command has worked.
   */
  boolean hasLongBeenCalm() {
    return stage.outagesSince(world.now().minus(PolicyWatch.ARRIVAL_LIMIT)).stream()
        .allMatch(outage -> outage.kind().equals(NEW_KEY));
  }

  /** Starts a program for some running node, again and again until it succeeds. */
  Run repeat(Function<MeshNode, Program> start, Predicate<Run> isFinal) {
    int failuresInCalm = 0;
    for (int attempt = 0; ; attempt++) {
      if (!world.await(RUN_LIMIT, () -> !stage.running().isEmpty())) {
        throw new IllegalStateException("no node runs");
      }
      boolean calm = hasLongBeenCalm();
      MeshNode via = Stage.pick(stage.running(), random).orElseThrow();
      Run run = new Run(start.apply(via).await(RUN_LIMIT), via);
      if (run.program().succeeded() || isFinal.test(run)) {
        if (attempt > 0) {
          world.reached("a failed command is repeated");
        }
        return run;
      }
      failuresInCalm = calm ? failuresInCalm + 1 : 0;
      if (failuresInCalm > MAX_FAILURES_IN_CALM || attempt == MAX_ATTEMPTS) {
        throw new IllegalStateException("repeating a command does not help: " + run.program());
      }
      world.pass(PAUSE);
    }
  }
}
