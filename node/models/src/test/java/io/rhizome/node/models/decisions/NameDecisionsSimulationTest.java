// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions;

import static io.rhizome.node.models.decisions.SimulatedMesh.MODEL;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.decisions.Copies.Use;
import io.rhizome.node.models.decisions.NameVersions.Reach;
import io.rhizome.node.models.decisions.SimulatedMesh.Machine;
import io.rhizome.store.vectors.VectorFingerprint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Plays random orders of operators' acts and of faults on an office and a ship. */
@Tag("slow")
class NameDecisionsSimulationTest {
  private static final int SEEDS = 2_000;
  private static final int SEEDS_WITH_ENGINES = 1_000;
  private static final int EVENTS = 30;

  /** Stands for any version, in an act that takes one out of service. */
  private static final long ANY = 0;

  @Test
  void onlyActsMoveANameAndAllNodesAgreeOnceTheyMeet() {
    int moves = 0;
    for (long seed = 0; seed < SEEDS; seed++) {
      Run run = new Run(seed);
      run.play();
      moves += run.moves;
    }
    assertThat(moves).as("the acts move names").isGreaterThan(SEEDS);
  }

  private static final class Run {
    private final long seed;
    private final Random random;
    private final Random engineRandom;
    private final SimulatedMesh mesh = new SimulatedMesh("office", "office", "lab", "ship", "ship");
    private final Map<Machine, Long> lastUsed = new HashMap<>();

    /** The acts that each node has not followed yet, each as the version that it permits. */
    private final Map<Machine, List<Long>> permitted = new HashMap<>();

    /** The weights that the engines' name must keep, once nobody acts. */
    private Optional<Weights> weights = Optional.empty();

    private Optional<VectorFingerprint> vectors = Optional.empty();
    private long newest;
    private long verdicts;
    int moves;

    Run(long seed) {
      this.seed = seed;
      random = new Random(seed * 0x9E3779B97F4A7C15L);
      engineRandom = new Random(~seed * 0x9E3779B97F4A7C15L);
      mesh.machines.forEach(machine -> permitted.put(machine, new ArrayList<>()));
    }

    void play() {
      push(mesh.at(0));
      mesh.settle();
      check();
      for (int i = 0; i < EVENTS; i++) {
        useEngines(true);
        if (random.nextInt(4) == 0) {
          act(pick());
        } else {
          disturb(pick(), true);
        }
        check();
      }
      long agreed = meet();
      requireAgreedWeights();

      // From here on nobody acts. A waiting push may still end, but only by gaining copies.
      permitted.values().forEach(List::clear);
      for (int i = 0; i < EVENTS / 2; i++) {
        useEngines(false);
        disturb(pick(), false);
        check();
      }
      assertThat(meet()).as("seed %d", seed).isEqualTo(agreed);
      Machine newcomer = mesh.add("office");
      mesh.settle();
      assertThat(newcomer.used()).as("seed %d", seed).isEqualTo(agreed);
    }

    private void useEngines(boolean mayAct) {
      for (int i = 0; seed < SEEDS_WITH_ENGINES && i < 2; i++) {
        Machine machine = mesh.at(engineRandom.nextInt(mesh.machines.size()));
        int event = engineRandom.nextInt(8);
        if (machine.up && mayAct && event == 0) {
          machine.engines.choose(engineRandom);
        } else if (machine.up && mayAct && event < 3) {
          machine.engines.change(engineRandom, mayDetach());
        } else if (machine.up) {
          machine.engines.disturb(engineRandom);
        }
      }
    }

    /** Nodes that detach their engines while they are apart may await each other's change. */
    private boolean mayDetach() {
      return seed % 2 == 0;
    }

    /** All nodes give the engines' name the same weights, which an engine has, and vectors. */
    private void requireAgreedWeights() {
      List<Weights> attached =
          mesh.machines.stream().flatMap(machine -> machine.engines.attached().stream()).toList();
      if (!attached.isEmpty()) {
        assertThat(mesh.machines.stream().map(machine -> machine.engines.weights()).distinct())
            .as("seed %d", seed)
            .hasSize(1);
        weights = mesh.at(0).engines.weights().filter(attached::contains);
        vectors = mesh.at(0).engines.vectors();
        assertThat(mayDetach() || weights.isPresent())
            .as("seed %d: an engine has the name's weights", seed)
            .isTrue();
        check();
      }
    }

    private Machine pick() {
      return mesh.at(random.nextInt(mesh.machines.size()));
    }

    private long anyVersion() {
      return 1 + random.nextLong(newest);
    }

    private void permit(long version) {
      permitted.values().forEach(acts -> acts.add(version));
    }

    private void push(Machine machine) {
      permit(++newest);
      machine.push(newest);
    }

    private void act(Machine machine) {
      long version = anyVersion();
      switch (machine.up ? random.nextInt(7) : -1) {
        case 0, 1, 2 -> push(machine);
        case 3 -> {
          permit(ANY);
          machine.unload(version, Reach.THIS_NODE);
        }
        case 4 -> {
          for (Machine each : mesh.running()) {
            if (each.partition == machine.partition) {
              permit(ANY);
              each.unload(version, Reach.ALL_NODES);
            }
          }
        }
        case 5 -> {
          permit(version);
          machine.set(version, Use.ACTIVE);
          machine.versions.onVerdict(MODEL, version, 1 + version % newest, 0, ++verdicts);
        }
        case 6 -> {
          permit(version);
          machine.load(version);
        }
        default -> machine.start();
      }
    }

    private void disturb(Machine machine, boolean mayEndWait) {
      long version = anyVersion();
      boolean waits = machine.versions.waiting(MODEL) != 0;
      switch (machine.up ? random.nextInt(12) : -1) {
        case 0 -> machine.up = false;
        case 1 -> machine.partition = random.nextInt(2);
        case 2, 3 -> {
          if (mayEndWait || version != machine.versions.waiting(MODEL)) {
            machine.set(version, random.nextBoolean() || !mayEndWait ? Use.ACTIVE : Use.STANDBY);
          }
        }
        case 4 -> {
          if (mayEndWait || !waits) {
            machine.release(version);
          }
        }
        case 5 -> mesh.nowNanos += random.nextLong(100_000_000_000L);
        case 6, 7 -> machine.gossip();
        case 8, 9, 10 -> machine.exchange(() -> random.nextInt(5) > 0);
        case 11 -> mesh.settle();
        default -> machine.start();
      }
    }

    /** Heals all faults, lets each site fetch the decided version, and returns that version. */
    private long meet() {
      mesh.machines.forEach(machine -> machine.partition = 0);
      mesh.machines.stream().filter(machine -> !machine.up).forEach(Machine::start);
      mesh.machines.forEach(machine -> machine.engines.heal());
      long decided;
      do {
        mesh.settle();
        check();
        decided = mesh.at(0).versions.decided(MODEL);
        for (Machine machine : mesh.machines) {
          if (machine.used() != decided) {
            machine.set(decided, Use.ACTIVE);
          }
        }
        mesh.settle();
        check();
      } while (decided != mesh.at(0).versions.decided(MODEL));
      assertThat(mesh.used()).as("seed %d: %s", seed, mesh.machines).containsOnly(decided);
      return decided;
    }

    /** Each move of a node's name uses up one act. */
    private void check() {
      for (Machine machine : mesh.running()) {
        assertThat(
                (weights.isEmpty() || weights.equals(machine.engines.weights()))
                    && (vectors.isEmpty() || vectors.equals(machine.engines.vectors())))
            .as("seed %d: the engines' name keeps its weights and vectors at %s", seed, machine)
            .isTrue();
        long used = machine.used();
        Long last = lastUsed.put(machine, used);
        if (last != null && last != used) {
          moves++;
          List<Long> acts = Objects.requireNonNull(permitted.get(machine));
          assertThat(acts.remove(Long.valueOf(used)) || acts.remove(Long.valueOf(ANY)))
              .as("seed %d: an act permits the move from %d to %d at %s", seed, last, used, machine)
              .isTrue();
        }
      }
    }
  }
}
