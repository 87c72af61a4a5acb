// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.activities.dishonest.Dishonesty;
import io.rhizome.storm.faults.DamageFault;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that nothing is silent: every running node lists a problem that names a lasting fault. In
 * the end no problem is left.
 */
public final class Problems implements Activity {
  private static final Duration PAUSE = Duration.ofSeconds(10);
  private static final Set<String> ABSENCES = Set.of("node-absent", "site-absent");

  /** Gossip finds an absence, and each node lists it from its own view. */
  private static final Symptom ABSENCE = new Symptom(Duration.ofSeconds(40), ABSENCES);

  /** The problems that reach other nodes in reports, by the kind of the outage. */
  private static final Map<String, Symptom> REPORTED =
      Map.of(
          "link",
          new Symptom(Duration.ofSeconds(75), Set.of("link-broken", "link-blocked")),
          "disk",
          new Symptom(Duration.ofSeconds(75), Set.of("disk-full")),
          "clock",
          new Symptom(Duration.ofSeconds(75), Set.of("clock-wrong")),
          "engine",
          new Symptom(Duration.ofSeconds(60), Set.of("engine-down")),
          "pause",
          new Symptom(Duration.ofSeconds(20), Set.of("node-paused")));

  /** In a line or a ring, a cut may leave no detour. */
  private static final Symptom CUT_WAY =
      new Symptom(
          Duration.ofSeconds(75),
          Set.of("link-broken", "link-blocked", "way-ends", "node-absent", "site-absent"));

  private static final Symptom OTHER = new Symptom(Duration.ofSeconds(90), Set.of());

  /** The kinds of outage that can keep a node's reports from the node that is asked. */
  private static final Set<String> HIDING =
      Set.of("process", "link", "nat", "thin", "clock", "move", "damage", DamageFault.OF_LOG);

  private final Stage stage;
  private final World world;

  /**
   * What a fault must show as, and after which time at the latest.
   *
   * @param kinds the kinds of problem that may name it; empty if any may
   */
  private record Symptom(Duration bound, Set<String> kinds) {}

  public Problems(Stage stage) {
    this.stage = stage;
    world = stage.world();
  }

  @Override
  public void run() throws Exception {
    stage.repeat(PAUSE, world.random("problems"), () -> stage.running().forEach(this::ask));
  }

  private void ask(MeshNode node) {
    List<Outage> due = stage.outages().stream().filter(outage -> isDue(outage, node)).toList();
    if (due.isEmpty()) {
      return;
    }
    ListedProblems listed = ListedProblems.at(stage.mesh(), node).orElse(null);
    for (Outage outage : due) {
      if (listed != null && isDue(outage, node)) {
        judge(outage, node, listed);
      }
    }
  }

  /** Returns whether the fault and the asked node have both lasted for the whole bound. */
  private boolean isDue(Outage outage, MeshNode asked) {
    Duration since = world.now().minus(symptom(outage).bound());
    return !outage.subjects().isEmpty()
        && !outage.isEnding()
        && outage.start().compareTo(since) <= 0
        && !concernsRemovedNode(outage)
        && stage.wasReachable(asked, asked, since.plus(Stage.GRACE));
  }

  private boolean concernsRemovedNode(Outage outage) {
    List<MeshNode> members = stage.members();
    return stage.mesh().nodes().stream()
        .anyMatch(node -> !members.contains(node) && outage.subjects().contains(node.name()));
  }

  private Symptom symptom(Outage outage) {
    if (stage.mesh().isSparse() && outage.kind().equals("link") && !isolates(outage)) {
      return CUT_WAY;
    }
    return outage.kind().equals("process") || isolates(outage)
        ? ABSENCE
        : REPORTED.getOrDefault(outage.kind(), OTHER);
  }

  /** Whether the fault leaves no detour between its subjects and the other members. */
  private boolean isolates(Outage outage) {
    List<MeshNode> subjects = subjects(outage);
    List<MeshNode> outside =
        stage.members().stream()
            .filter(node -> subjects.stream().allMatch(one -> outage.cutsLink(one, node)))
            .toList();
    // A node that has joined since may be inside, and is no subject.
    List<MeshNode> inside =
        stage.members().stream().filter(node -> !outside.contains(node)).toList();
    return !subjects.isEmpty()
        && !outside.isEmpty()
        && inside.stream()
            .allMatch(one -> outside.stream().allMatch(other -> outage.cutsLink(one, other)));
  }

  private List<MeshNode> subjects(Outage outage) {
    return stage.members().stream()
        .filter(node -> outage.subjects().contains(node.name()))
        .toList();
  }

  private void judge(Outage outage, MeshNode asked, ListedProblems listed) {
    if (names(outage, asked, listed)) {
      world.reached("a problem names a lasting fault: " + outage.kind());
    } else if (!isExcused(outage, asked, listed)
        && !showsBehindThinLink(outage, asked)
        && isDue(outage, asked)) {
      world.violation(
          "nothing is silent",
          "%s has lasted %d s, and %s has only %s"
              .formatted(outage, world.now().minus(outage.start()).toSeconds(), asked, listed));
    }
  }

  private boolean names(Outage outage, MeshNode asked, ListedProblems listed) {
    Set<String> kinds = symptom(outage).kinds();
    List<String> words = wordsAt(asked, outage);
    return listed.problems().stream()
        .anyMatch(
            problem -> problem.names(words) && (kinds.isEmpty() || kinds.contains(problem.kind())));
  }

  /**
   * Returns whether the fault shows when its site is asked by name. Only that is promised for the
   * reports from behind a link that counts as thin.
   */
  private boolean showsBehindThinLink(Outage outage, MeshNode asked) {
    return !symptom(outage).equals(ABSENCE)
        && stage.outagesSince(Duration.ZERO).stream().anyMatch(other -> other.kind().equals("thin"))
        && outage.victims().stream()
            .map(MeshNode::site)
            .distinct()
            .filter(site -> countsAsMetered(asked, site))
            .flatMap(site -> ListedProblems.ofSite(stage.mesh(), asked, site).stream())
            .anyMatch(listed -> names(outage, asked, listed));
  }

  private boolean countsAsMetered(MeshNode asked, String site) {
    return stage.mesh().admin(asked, "mesh").stream()
        .flatMap(mesh -> mesh.path("nodes").findParents("metered").stream())
        .anyMatch(
            node -> node.path("metered").asBoolean() && node.path("site").asText().equals(site));
  }

  /** A node at one end of a cut names the nodes at the other end. */
  private List<String> wordsAt(MeshNode asked, Outage outage) {
    List<String> beyond =
        stage.members().stream()
            .filter(node -> outage.cutsLink(asked, node))
            .map(MeshNode::name)
            .toList();
    return beyond.isEmpty() ? outage.subjects() : beyond;
  }

  private boolean isExcused(Outage outage, MeshNode asked, ListedProblems listed) {
    // A node that is cut off says that, in place of the faults of other sites.
    List<String> words = wordsAt(asked, outage);
    if (listed.find("site-cut-off", asked.site()).isPresent()
        && stage.at(asked.site()).stream().noneMatch(node -> words.contains(node.name()))) {
      return true;
    }
    Symptom symptom = symptom(outage);
    List<Outage> hiding =
        stage.outagesSince(world.now().minus(symptom.bound())).stream()
            .filter(other -> !other.equals(outage) && HIDING.contains(other.kind()))
            .toList();
    if (symptom.equals(ABSENCE) || hiding.isEmpty()) {
      return false;
    }
    // A detour counts its time anew after any disturbance, and a NAT at either end hides it.
    if (outage.kind().equals("link")) {
      return true;
    }
    // Only an engine's own node reports it, and begins to count anew after each start.
    if (outage.kind().equals("engine")
        && hiding.stream().anyMatch(other -> outage.victims().stream().anyMatch(other::isDown))) {
      return true;
    }
    // A node knows its own disk and pause, whatever else fails.
    if (outage.victims().equals(Set.of(asked)) && !outage.kind().equals("clock")) {
      return false;
    }
    // The list must then say that it is incomplete, or why.
    return !listed.missing().isEmpty()
        || listed.problems().stream()
            .anyMatch(problem ->
                ABSENCES.contains(problem.kind()) || problem.kind().equals("clock-wrong"));
  }

  @Override
  public List<String> unmet() {
    List<String> unmet = new ArrayList<>();
    for (MeshNode node : stage.members()) {
      ListedProblems listed = ListedProblems.at(stage.mesh(), node).orElse(null);
      if (listed == null) {
        unmet.add(node + " lists no problems");
      } else if (!listed.missing().isEmpty()
          || !listed.problems().stream().allMatch(this::staysByDesign)) {
        unmet.add(node + " still has " + listed);
      }
    }
    return unmet;
  }

  /** Returns whether a problem reports a forgery, or is the notice of an accepted verdict. */
  private boolean staysByDesign(ListedProblems.Entry problem) {
    return (problem.kind().equals("rollout-reverted")
            && problem.severity().equalsIgnoreCase("info"))
        || Dishonesty.explains(stage, problem.kind());
  }
}
