// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;

/** Plays the scenarios that the option {@code scenarios} names in turn, also after a failure. */
public final class Series implements Scenario {
  @Override
  public void play(World world) throws ReflectiveOperationException {
    for (String name : world.option("scenarios").orElseThrow().split(",", -1)) {
      Scenario scenario =
          Class.forName(Series.class.getPackageName() + "." + name + "Scenario")
              .asSubclass(Scenario.class)
              .getDeclaredConstructor()
              .newInstance();
      world.journal().note("SCENARIO " + name);
      world.spawn(name, () -> scenario.play(world)).join();
    }
  }
}
