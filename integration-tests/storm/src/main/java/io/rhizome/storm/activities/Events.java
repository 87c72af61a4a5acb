// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Checks that the history has each absence of a node, and that no fault deletes a part of it. */
public final class Events implements Activity {
  private static final Duration PAUSE = Duration.ofSeconds(5);

  /** The time in which the others notice an absence, and write it down. */
  private static final Duration NOTICE = Duration.ofSeconds(40);

  private final Stage stage;
  private final World world;

  /** The files of each node's history so far. A storm is much shorter than they are kept. */
  private final Map<MeshNode, Set<String>> files = new HashMap<>();

  private List<MeshNode> founders = List.of();

  public Events(Stage stage) {
    this.stage = stage;
    world = stage.world();
  }

  @Override
  public void setUp() {
    founders = stage.members();
  }

  @Override
  public void run() throws Exception {
    stage.repeat(PAUSE, world.random("events"), () -> stage.members().forEach(this::checkFiles));
  }

  /** Looks at the disk, because the copies of other nodes would hide the loss from a query. */
  private void checkFiles(MeshNode node) {
    String[] names = node.directory().resolve("history").toFile().list();
    Set<String> now = new TreeSet<>(names == null ? List.of() : List.of(names));
    Set<String> before = files.put(node, now);
    if (before != null && !now.containsAll(before)) {
      world.violation("no fault deletes history", node + " had " + before + ", and has " + now);
    }
  }

  @Override
  public List<String> unmet() {
    List<String> unmet = new ArrayList<>();
    for (MeshNode asked : stage.members()) {
      JsonNode events =
          stage
              .mesh()
              .admin(asked, "events?kind=node&limit=5000")
              .map(answer -> answer.path("events"))
              .orElse(null);
      if (events == null) {
        unmet.add(asked + " lists no events");
        continue;
      }
      for (MeshNode node : founders) {
        if (stage.members().contains(node) && !has(events, node, "node-started", Duration.ZERO)) {
          unmet.add(asked + " does not list the first start of " + node);
        }
        for (Outage absence : witnessedAbsences(node)) {
          world.reached("an absence is looked up in the events");
          if (!has(events, node, "node-(died|left)", absence.start())) {
            unmet.add(
                asked + " has no event of " + node + " for " + absence + " at " + absence.start());
          }
        }
      }
    }
    return unmet;
  }

  private static boolean has(JsonNode events, MeshNode node, String kinds, Duration since) {
    for (JsonNode event : events) {
      long delayMillis = event.path("time_millis").asLong() - Host.START_MILLIS - since.toMillis();
      // An event gets its time from the recording clock that is most behind.
      if (event.path("subject").asText().equals(node.name())
          && event.path("kind").asText().matches(kinds)
          && Math.abs(delayMillis) <= NOTICE.toMillis()) {
        return true;
      }
    }
    return false;
  }

  /**
   * The absences that lasted long enough, while a member that is still there saw the whole mesh.
   */
  private List<Outage> witnessedAbsences(MeshNode node) {
    List<Outage> all = stage.outagesSince(Duration.ZERO);
    List<Outage> witnessed = new ArrayList<>();
    for (Outage absence : all) {
      Duration from = absence.start().minus(NOTICE);
      Duration to = absence.start().plus(NOTICE);
      List<Outage> others =
          all.stream().filter(other -> !other.equals(absence) && other.overlaps(from, to)).toList();
      if (absence.kind().equals("process")
          && absence.isDown(node)
          && !absence.wasEnding(to)
          && stage.members().contains(node)
          && others.stream().noneMatch(other -> other.isDown(node) || stopsItsRelay(other, node))
          && founders.stream()
              .anyMatch(witness -> !absence.isDown(witness) && isWitness(witness, others))) {
        witnessed.add(absence);
      }
    }
    return witnessed;
  }

  /** A node behind a stopped relay is already listed as dead when its own absence begins. */
  private boolean stopsItsRelay(Outage outage, MeshNode node) {
    return outage.kind().equals("process")
        && founders.stream().anyMatch(other -> outage.separates(node, other));
  }

  private boolean isWitness(MeshNode node, List<Outage> outages) {
    return stage.members().contains(node)
        && outages.stream()
            .noneMatch(outage ->
                outage.victims().contains(node)
                    || founders.stream().anyMatch(other -> outage.separates(node, other)));
  }
}
