// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm;

import io.rhizome.storm.activities.Addresses;
import io.rhizome.storm.activities.Alerts;
import io.rhizome.storm.activities.Bundles;
import io.rhizome.storm.activities.Certificates;
import io.rhizome.storm.activities.Chats;
import io.rhizome.storm.activities.Downloads;
import io.rhizome.storm.activities.Events;
import io.rhizome.storm.activities.Fallbacks;
import io.rhizome.storm.activities.Logs;
import io.rhizome.storm.activities.Members;
import io.rhizome.storm.activities.OllamaCopies;
import io.rhizome.storm.activities.Pairing;
import io.rhizome.storm.activities.Pipelines;
import io.rhizome.storm.activities.Problems;
import io.rhizome.storm.activities.Pushes;
import io.rhizome.storm.activities.Remedies;
import io.rhizome.storm.activities.Replacements;
import io.rhizome.storm.activities.Serving;
import io.rhizome.storm.activities.Views;
import io.rhizome.storm.activities.dishonest.Dishonesty;
import io.rhizome.storm.activities.operator.Operators;
import io.rhizome.storm.faults.AddressFaults;
import io.rhizome.storm.faults.ClockFaults;
import io.rhizome.storm.faults.DamageFault;
import io.rhizome.storm.faults.DiskFaults;
import io.rhizome.storm.faults.LinkFaults;
import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.faults.Weather;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One storm: all activities at once on one {@link MeshShape} under seeded faults, and then a calm
 * in which the mesh must recover with no operator.
 */
public final class Storm implements Scenario {
  /** Half of the seeds add each of these activities. {@code --activities default} adds none. */
  private static final List<String> OPTIONAL =
      List.of("bundles", "addresses", "ollama", "fallbacks");

  /** A single node has no use for these activities. */
  private static final List<String> NEED_A_PEER =
      List.of("downloads", "dishonesty", "addresses", "ollama");

  private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(6);
  private static final Duration END_LIMIT = Duration.ofMinutes(20);
  private static final Duration CHECK_PAUSE = Duration.ofSeconds(10);

  /** The longest time between rounds, in which only one unmet activity is asked again. */
  private static final Duration ROUND_PAUSE = Duration.ofSeconds(40);

  /** The activities by name. They are set up in this order. */
  private static Map<String, Function<Stage, Activity>> activities() {
    Map<String, Function<Stage, Activity>> all = new LinkedHashMap<>();
    all.put("members", Members::new);
    all.put("certificates", Certificates::new);
    all.put("serving", Serving::new);
    all.put("pushes", Pushes::new);
    all.put("downloads", Downloads::new);
    all.put("chats", Chats::new);
    all.put("pipelines", Pipelines::new);
    all.put("alerts", Alerts::new);
    all.put("problems", Problems::new);
    all.put("remedies", Remedies::new);
    all.put("views", Views::new);
    all.put("events", Events::new);
    all.put("logs", Logs::new);
    all.put("operator", Operators::new);
    all.put("pairing", Pairing::new);
    all.put("dishonesty", Dishonesty::new);
    all.put("bundles", Bundles::new);
    all.put("addresses", Addresses::new);
    all.put("ollama", OllamaCopies::new);
    all.put("replacements", Replacements::new);
    all.put("fallbacks", Fallbacks::new);
    return all;
  }

  private static Map<String, Fault> faults(
      Mesh mesh, AddressFaults addresses, Collection<Activity> activities) {
    Map<String, Fault> all = new TreeMap<>(ProcessFaults.all());
    all.putAll(new LinkFaults().possibleIn(mesh));
    all.putAll(DiskFaults.all());
    all.put("damage", new DamageFault());
    all.putAll(ClockFaults.all());
    all.putAll(addresses.all());
    activities.forEach(activity -> all.putAll(activity.faults()));
    return all;
  }

  private static Map<String, Function<Stage, Activity>> chooseActivities(
      World world, MeshShape shape) {
    Map<String, Function<Stage, Activity>> chosen = activities();
    if (shape != MeshShape.SITES) {
      chosen.remove("bundles");
    }
    if (shape == MeshShape.LINE || shape == MeshShape.RING) {
      // A new machine would reach all nodes.
      chosen.remove("pairing");
    }
    if (shape == MeshShape.ONE) {
      NEED_A_PEER.forEach(chosen::remove);
    }
    List<String> leftOut =
        OPTIONAL.stream()
            .filter(name ->
                world.option("activities").isPresent()
                    || world.random("without " + name).nextBoolean())
            .toList();
    world
        .choice("activities", chosen.keySet(), "check the spelling and --mesh")
        .ifPresentOrElse(chosen.keySet()::retainAll, () -> leftOut.forEach(chosen::remove));
    return chosen;
  }

  @Override
  public void play(World world) throws Exception {
    MeshShape shape = MeshShape.valueOf(world.option("mesh").orElseThrow());
    Map<String, Function<Stage, Activity>> chosen = chooseActivities(world, shape);
    world.journal().note("MESH " + shape + " with " + chosen.keySet());
    Stage stage = new Stage(world, new Mesh(world, shape.sites()));
    stage.mesh().keepLinks(shape::links);
    Map<String, Activity> activities = new LinkedHashMap<>();
    chosen.forEach((name, create) -> activities.put(name, create.apply(stage)));
    AddressFaults addresses = new AddressFaults(stage.mesh());
    stage.mesh().start();
    for (Activity activity : activities.values()) {
      activity.setUp();
    }
    List<CompletableFuture<Void>> running = new ArrayList<>();
    running.add(
        world.spawn(
            "weather",
            new Weather(stage, faults(stage.mesh(), addresses, activities.values()))::run));
    activities.forEach((name, activity) -> running.add(world.spawn(name, activity::run)));
    world.pass(Duration.ofMinutes(Long.parseLong(world.option("minutes").orElseThrow())));
    world.journal().note("CALM: no new faults begin");
    stage.calm();
    if (!world.await(END_LIMIT, () -> running.stream().allMatch(CompletableFuture::isDone))) {
      throw new IllegalStateException(
          "an activity or a fault has not ended " + END_LIMIT + " after the storm");
    }
    awaitRecovery(world, activities);
  }

  /** Waits for one round in which all promises hold together. */
  private static void awaitRecovery(World world, Map<String, Activity> activities)
      throws Exception {
    Duration end = world.now().plus(RECOVERY_LIMIT);
    while (true) {
      boolean last = world.now().compareTo(end) >= 0;
      Activity pending = null;
      for (Map.Entry<String, Activity> activity : activities.entrySet()) {
        for (String evidence : activity.getValue().unmet()) {
          pending = activity.getValue();
          if (last) {
            world.violation("the mesh recovers (" + activity.getKey() + ")", evidence);
          }
        }
      }
      if (pending == null || last) {
        return;
      }
      Duration nextRound = Collections.min(List.of(end, world.now().plus(ROUND_PAUSE)));
      do {
        world.pass(CHECK_PAUSE);
      } while (world.now().compareTo(nextRound) < 0 && !pending.unmet().isEmpty());
    }
  }
}
