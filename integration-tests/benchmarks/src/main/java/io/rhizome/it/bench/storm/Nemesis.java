// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Runs the rounds of a plan. The first fault of a round lasts at least until a node of another site
 * shows a problem that names it, so a slow machine only makes the round longer. Not thread-safe.
 */
final class Nemesis {
  static final String KEEPS_RUNNING = "no node ends by itself";

  /** The slowest symptom is that of a read-only disk, which shows at the next minute's report. */
  private static final Duration SYMPTOM_LIMIT = Duration.ofMinutes(3);

  /** Each question goes on to all sites, so more of them would be a load of their own. */
  private static final Duration POLL_PAUSE = Duration.ofMillis(1500);

  private final StormMesh mesh;
  private final History history;
  private final Faults faults;

  private record Begun(String what, long beginMillis, Faults.Active fault) {}

  Nemesis(StormMesh mesh, History history) {
    this.mesh = mesh;
    this.history = history;
    this.faults = new Faults(mesh, history);
  }

  /** Begins rounds until the time has passed, and returns when the last one has ended. */
  void run(Supplier<StormPlan.Round> plan, Duration length)
      throws IOException, InterruptedException {
    long endMillis = history.nowMillis() + length.toMillis();
    while (history.nowMillis() < endMillis) {
      StormPlan.Round round = plan.get();
      run(round);
      restartEndedNodes();
      Thread.sleep(round.calm().toMillis());
    }
  }

  private void run(StormPlan.Round round) throws IOException, InterruptedException {
    Deque<Begun> begun = new ArrayDeque<>();
    for (StormPlan.Strike strike : round.strikes()) {
      long beginMillis = history.nowMillis();
      Faults.Active fault = faults.begin(strike);
      String what = strike.kind().label() + " " + fault.where();
      history.announce(what);
      if (begun.isEmpty() && !fault.symptom().kinds().isEmpty()) {
        awaitSymptom(what, fault.symptom());
      }
      begun.push(new Begun(what, beginMillis, fault));
    }
    Thread.sleep(round.hold().toMillis());
    for (Begun each : begun) {
      each.fault().repair().run();
      history.add(
          new Event.Fault(
              each.what(), each.beginMillis(), history.nowMillis(), each.fault().impact()));
      history.announce("ended: " + each.what());
    }
  }

  private void awaitSymptom(String what, Faults.Symptom symptom)
      throws IOException, InterruptedException {
    String observer = Layout.siteOf(symptom.host()).equals("c") ? "a1" : "c1";
    long endMillis = history.nowMillis() + SYMPTOM_LIMIT.toMillis();
    JsonNode problems;
    do {
      Thread.sleep(POLL_PAUSE.toMillis());
      problems = mesh.at(observer).admin("problems");
      Optional<JsonNode> problem = symptom.findIn(problems);
      if (problem.isPresent()) {
        history.announce("  " + observer + " says: " + problem.get().path("summary").asText());
        return;
      }
    } while (history.nowMillis() < endMillis);
    history.violate(
        "nothing is silent", "%s, but %s shows only %s".formatted(what, observer, problems));
  }

  private void restartEndedNodes() throws IOException, InterruptedException {
    for (String host : Layout.HOSTS) {
      if (!mesh.node(host).process().isAlive()) {
        history.violate(KEEPS_RUNNING, mesh.node(host).process().logTail());
        mesh.start(List.of(host));
      }
    }
  }
}
