// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.models.PlainModel;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * Runs the commands in the remedies of problems as they are printed, at the node that printed them.
 * Each must parse, and one that only inspects must succeed. One that mends must end its problem.
 */
public final class Remedies implements Activity {
  private static final String PROMISE = "the remedy that a problem prints works";
  private static final Duration PAUSE = Duration.ofSeconds(12);
  private static final Duration END_LIMIT = Duration.ofSeconds(30);

  /** The time after the storm in which a remedy must have succeeded. */
  private static final Duration CALM_LIMIT = Duration.ofMinutes(3);

  /** The commands that change nothing. */
  private static final Pattern INSPECTS = Pattern.compile("(\\w+ )?status\\b.*|pipeline tail .*");

  /** A node's name or short id. A command is tried for only one node. */
  private static final Pattern NODE = Pattern.compile("node-\\d+|\\b[a-z2-7]{8}$");

  /** A port of the storm's own virtual host, on which nothing listens. */
  private static final String NO_NODE = "127.0.0.1:1";

  private final Stage stage;
  private final World world;
  private final Random random;
  private final Set<String> tried = new HashSet<>();

  /** The nodes whose last remedy failed, and may have taken effect nevertheless. */
  private final Set<MeshNode> unanswered = new HashSet<>();

  /** The outcome of one attempt to mend a problem. */
  private enum Outcome {
    MENDED,
    /** The command refused, because models, results or the majority would be lost. */
    REFUSED,
    FAILED
  }

  public Remedies(Stage stage) {
    this.stage = stage;
    world = stage.world();
    random = world.random("remedies");
  }

  @Override
  public Map<String, Fault> faults() {
    return Map.of(
        "pause",
        (same, chance) -> Stage.pick(stage.untouched(), chance).map(this::pause),
        "loss",
        (same, chance) ->
            Stage.pick(stage.untouched().stream().filter(stage::mayRemove).toList(), chance)
                .map(this::lose));
  }

  /** An operator pauses a node and forgets it. Another finds the problem. */
  private Outage pause(MeshNode node) {
    Program command = stage.mesh().startCommand(node, "node", "pause");
    return new Outage(
            "pause",
            node + " is paused",
            () -> {
              if (command.await(Mesh.COMMAND_LIMIT).succeeded()) {
                mendSoon("node-paused", node, () -> stage.members().contains(node));
              } else if (stage.members().contains(node)) {
                command.orThrow();
              }
            })
        .stops(List.of(node))
        .namedBy(List.of(node.name()));
  }

  /** A machine is gone for good. It is repaired after all if its retirement is refused. */
  private Outage lose(MeshNode node) {
    stage.remove(node);
    node.host().powerOff();
    return new Outage(
            "process",
            node + " is lost",
            () -> {
              if (mendSoon("node-absent", node, () -> true) != Outcome.MENDED) {
                stage.keep(node);
                ProcessFaults.restart(stage, List.of(node));
              }
            })
        .stops(List.of(node));
  }

  /** Tries to mend a problem until other faults let that succeed, or it is not wanted. */
  private Outcome mendSoon(String kind, MeshNode subject, BooleanSupplier wanted) {
    Duration lastStorm = world.now();
    while (world.now().minus(lastStorm).compareTo(CALM_LIMIT) < 0) {
      if (!wanted.getAsBoolean()) {
        return Outcome.FAILED;
      }
      Outcome outcome =
          Stage.pick(stage.running(), random)
              // A paused node answers its operator, who may have no other.
              .or(() -> Optional.of(subject).filter(MeshNode::isReady))
              .map(via -> mend(kind, subject, via))
              .orElse(Outcome.FAILED);
      if (outcome != Outcome.FAILED) {
        return outcome;
      }
      lastStorm = stage.isStormy() ? world.now() : lastStorm;
      world.pass(PAUSE);
    }
    world.violation(PROMISE, "no remedy has ended " + kind + " of " + subject);
    return Outcome.FAILED;
  }

  private Outcome mend(String kind, MeshNode subject, MeshNode via) {
    Duration start = world.now();
    String line = printedCommand(kind, subject, via).orElse(null);
    if (line == null) {
      boolean over = unanswered.contains(subject) && !isDisturbed(subject, start);
      return over ? Outcome.MENDED : Outcome.FAILED;
    }
    if (line.startsWith("policy ")) {
      return onFrozenPolicy(subject, line, start);
    }
    Program command = stage.mesh().operate(via, line.split(" ", -1));
    if (!command.succeeded() && command.err().contains("accept the loss")) {
      world.reached("a retirement is refused, and the node is started");
      return Outcome.REFUSED;
    }
    if (command.succeeded()) {
      world.reached("a remedy mends " + kind);
      unanswered.remove(subject);
    } else {
      unanswered.add(subject);
    }
    if (!(command.succeeded() && awaitEnd(kind, subject, via)) && !isDisturbed(subject, start)) {
      world.violation(PROMISE, kind + " of " + subject + " is still listed after " + command);
    }
    return command.succeeded() ? Outcome.MENDED : Outcome.FAILED;
  }

  /** The operator prefers to start a voter, because a recovery may lose changes. */
  private Outcome onFrozenPolicy(MeshNode subject, String line, Duration start) {
    world.reached("a problem says that policy is frozen");
    if (!areTwoGone() && !isDisturbed(subject, start)) {
      world.violation(PROMISE, "only " + subject + " is away, and its remedy is: " + line);
    }
    return areTwoGone() ? Outcome.REFUSED : Outcome.FAILED;
  }

  /** A second node that is gone for good may have been a voter too. */
  private boolean areTwoGone() {
    return stage.mesh().nodes().size() - stage.members().size() > 1;
  }

  /** Whether there was any fault since a time, besides the one that is being mended. */
  private boolean isDisturbed(MeshNode subject, Duration since) {
    return stage.outagesSince(since).stream()
        .anyMatch(outage -> outage.isOver() || !outage.victims().equals(Set.of(subject)));
  }

  /** The absence of a site stands for that of its nodes, and names one of them in its remedy. */
  private Optional<String> printedCommand(String kind, MeshNode subject, MeshNode via) {
    return ListedProblems.at(stage.mesh(), via)
        .flatMap(listed ->
            listed
                .find(kind, subject.name())
                .or(() ->
                    listed
                        .find("site-absent", subject.site())
                        .filter(site ->
                            kind.equals("node-absent")
                                && (site.remedy().contains(subject.name())
                                    || site.summary().contains("policy is frozen")))))
        .flatMap(problem -> problem.commands().stream().findFirst());
  }

  private boolean awaitEnd(String kind, MeshNode subject, MeshNode via) {
    return world.await(
        END_LIMIT,
        () -> {
          world.pass(Duration.ofSeconds(2));
          return ListedProblems.at(stage.mesh(), via)
              .filter(listed -> listed.find(kind, subject.name()).isEmpty())
              .isPresent();
        });
  }

  @Override
  public void run() throws Exception {
    stage.repeat(
        PAUSE, random, () -> Stage.pick(stage.running(), random).ifPresent(this::tryNewCommands));
  }

  private void tryNewCommands(MeshNode via) {
    for (ListedProblems.Entry problem : problemsAt(via)) {
      for (String line : problem.commands()) {
        if (tried.add(problem.kind() + " " + NODE.matcher(line).replaceAll("NODE"))) {
          world.reached("a remedy is tried: " + problem.kind());
          tryCommand(line, via);
        }
      }
    }
  }

  private void tryCommand(String line, MeshNode via) {
    if (INSPECTS.matcher(line).matches()) {
      inspect(line, via);
      return;
    }
    // The command reaches no node, so it parses its arguments and changes nothing.
    List<String> words = new ArrayList<>(List.of(line.split(" ", -1)));
    words.addAll(
        List.of("--node", NO_NODE, "--operator-key", stage.mesh().operatorKey().toString()));
    Program command = new Program(world, Host.current(), words).await(Mesh.COMMAND_LIMIT);
    if (command.wasMisused()) {
      world.violation(PROMISE, command.toString());
    }
  }

  private void inspect(String line, MeshNode via) {
    Duration start = world.now();
    Program command = stage.mesh().startCommand(via, line.split(" ", -1));
    boolean follows = line.startsWith("pipeline tail ");
    world.await(follows ? PAUSE : Mesh.COMMAND_LIMIT, () -> !command.isRunning());
    if (!command.succeeded()
        && !(follows && command.isRunning())
        && stage.wasReachable(via, via, start)) {
      world.violation(PROMISE, command.toString());
    }
    command.process().kill();
  }

  /**
   * Accepts the verdict of a reverted rollout, and the drift of the pipelines' model, whose inputs
   * change when their messages pause or end. Certifies a node whose renewers have all left the
   * mesh.
   */
  @Override
  public List<String> unmet() throws IOException {
    List<String> unmet = new ArrayList<>();
    MeshNode via = stage.members().get(0);

    for (ListedProblems.Entry problem : problemsAt(via)) {
      for (String line : problem.commands()) {
        if (problem.kind().equals("rollout-reverted") && line.startsWith("rollout revert ")) {
          world.reached("a remedy accepts a rollout's verdict");
          unmet.add("a verdict was open: " + stage.mesh().operate(via, line.split(" ", -1)));
        } else if (line.equals("drift reset " + PlainModel.MODEL.name())) {
          world.reached("a remedy accepts a drift");
          unmet.add("a drift was open: " + stage.mesh().operate(via, line.split(" ", -1)));
        } else if (problem.kind().equals("certificate-expiry") && hasLostItsRenewers(problem)) {
          world.reached("a remedy replaces a certificate's renewers");
          unmet.add("a certificate was due: " + stage.mesh().operate(via, line.split(" ", -1)));
        }
      }
    }
    return unmet;
  }

  private boolean hasLostItsRenewers(ListedProblems.Entry problem) throws IOException {
    for (MeshNode member : stage.members()) {
      if (problem.remedy().contains(member.readId().shortName())) {
        return false;
      }
    }
    return problem.remedy().matches(".* one of [a-z2-7]{8}.*; if they are gone.*");
  }

  private List<ListedProblems.Entry> problemsAt(MeshNode node) {
    return ListedProblems.at(stage.mesh(), node).map(ListedProblems::problems).orElse(List.of());
  }
}
