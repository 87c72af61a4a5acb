// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.faults;

import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Strikes with faults, alone and overlapping. Each seed leaves about half of the kinds out and has
 * its own pace, which finds more than one even mix (Groce et al., "Swarm Testing", 2012).
 */
public final class Weather {
  private static final int MAX_AT_ONCE = 3;
  private static final int MIN_KINDS = 2;
  private static final List<Integer> MEAN_PAUSE_SECONDS = List.of(15, 30, 60);
  private static final List<Integer> MEAN_HOLD_SECONDS = List.of(2, 10, 40, 40, 130);

  private final Stage stage;
  private final Random random;
  private final SortedMap<String, Fault> faults;

  /** The number of the last strike, counting those that were left out. */
  private int strike;

  /** Chooses among the faults, unless the option {@code faults} names them. */
  public Weather(Stage stage, Map<String, Fault> all) {
    this.stage = stage;
    random = stage.world().random("weather");
    faults = new TreeMap<>(all);
    List<String> names = new ArrayList<>(faults.keySet());
    Collections.shuffle(names, random);
    List<String> chosen =
        stage
            .world()
            .choice(
                "faults",
                faults.keySet(),
                "check the spelling and --mesh, or add the fault's activity to --activities")
            .orElse(names.subList(0, Math.max(MIN_KINDS, names.size() / 2)));
    faults.keySet().retainAll(chosen);
  }

  /** Strikes while the storm lasts, and returns when the last fault is over. */
  public void run() throws Exception {
    List<CompletableFuture<Void>> lasting = new ArrayList<>();
    stage.repeat(
        seconds(MEAN_PAUSE_SECONDS, random),
        random,
        () -> {
          lasting.removeIf(CompletableFuture::isDone);
          strike++;
          if (lasting.size() < MAX_AT_ONCE && !faults.isEmpty() && isChosen()) {
            strikeOnce().ifPresent(lasting::add);
          }
        });
    lasting.forEach(CompletableFuture::join);
  }

  /** Returns the end of the fault, if it still lasts. */
  private Optional<CompletableFuture<Void>> strikeOnce() throws Exception {
    // With randomness of its own, a strike stays the same if others are left out.
    Random own = stage.world().random("strike " + strike);
    String name = Stage.pick(faults.keySet(), own).orElseThrow();
    int before = stage.countOutages();
    Optional<Outage> outage = Objects.requireNonNull(faults.get(name)).strike(stage, own);
    // Some faults record and end their outages themselves. Shrinking must know of those too.
    if (outage.isPresent() || stage.countOutages() > before) {
      stage.world().struck(strike, name);
    }
    return outage.map(lasting -> hold(name, lasting, own));
  }

  private boolean isChosen() {
    return stage
        .world()
        .option("strikes")
        .map(list -> List.of(list.split(",", -1)).contains(Integer.toString(strike)))
        .orElse(true);
  }

  private CompletableFuture<Void> hold(String name, Outage outage, Random own) {
    World world = stage.world();
    if (!stage.outages().isEmpty()) {
      world.reached("faults overlap");
    }
    stage.record(outage);
    Duration time = Stage.around(seconds(MEAN_HOLD_SECONDS, own), own);
    return world.spawn(
        name,
        () -> {
          world.await(time, () -> !stage.isStormy());
          outage.end(world);
        });
  }

  private static Duration seconds(List<Integer> choices, Random random) {
    return Duration.ofSeconds(Stage.pick(choices, random).orElseThrow());
  }
}
