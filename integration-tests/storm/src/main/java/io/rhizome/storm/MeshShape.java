// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm;

import io.rhizome.storm.fleet.FleetStorm;
import io.rhizome.storm.world.Scenario;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The kinds of mesh that a storm plays. */
enum MeshShape {
  ONE,
  PAIR,
  SITES,
  LINE,
  RING,
  FLEET;

  /** Any ten seeds in a row play every shape. Three sites have the most ways to fail. */
  private static final List<MeshShape> BY_LAST_DIGIT =
      List.of(FLEET, SITES, RING, PAIR, SITES, ONE, SITES, PAIR, SITES, LINE);

  static MeshShape ofSeed(long seed) {
    return BY_LAST_DIGIT.get(Math.floorMod(seed, BY_LAST_DIGIT.size()));
  }

  /** The site of each node. A small mesh lies at b, which is inside the residency zone. */
  List<String> sites() {
    return switch (this) {
      case ONE -> List.of("b");
      case PAIR -> List.of("b", "b");
      case SITES, LINE, RING -> List.of("a", "a", "b", "b", "c", "c");
      case FLEET -> throw new IllegalStateException("a fleet chooses its own sites");
    };
  }

  /** Whether the nodes at two positions have a link. */
  boolean links(int one, int other) {
    int apart = Math.abs(one - other);
    return switch (this) {
      case LINE -> apart <= 1;
      case RING -> apart <= 1 || apart == sites().size() - 1;
      default -> true;
    };
  }

  /** Plays one storm on this mesh. The arguments are those of {@link WorldJvm#play}. */
  WorldJvm.Result play(long seed, @Nullable Path coverage, List<String> options)
      throws IOException, InterruptedException {
    Class<? extends Scenario> scenario = this == FLEET ? FleetStorm.class : Storm.class;
    List<String> all = new ArrayList<>(options);
    all.add("mesh=" + name());
    return WorldJvm.play(scenario, seed, coverage, all);
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
