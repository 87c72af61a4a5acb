// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.simulator.SimNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Injects the three partial failures of "Stable and Consistent Membership at Scale with Rapid" (ATC
 * 2018) into a few nodes: heavy loss in both directions, no inbound packets half of the time, and
 * no outbound packets. Each runs on its own large mesh. Measures false deaths among healthy nodes,
 * and how often a faulty node's status flaps in a healthy node's view.
 */
public final class RapidExperiment implements Experiment {
  private static final double LOSS = 0.80;
  private static final Duration DEAF = Duration.ofSeconds(20);
  private static final Duration DEAF_EVERY = Duration.ofSeconds(40);

  private final GossipConfig config;
  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param nodes the mesh size
   * @param faulty the number of faulty nodes
   * @param length the duration of each kind of failure
   */
  public record Plan(int nodes, int faulty, Duration length) {
    /** Returns the full plan. */
    public static Plan full() {
      return new Plan(1_000, 10, Duration.ofMinutes(4));
    }

    /** Returns a shorter plan for quick runs. */
    public static Plan quick() {
      return new Plan(1_000, 10, Duration.ofMinutes(2));
    }
  }

  private enum Fault {
    LOSSY("lossy") {
      @Override
      void inject(SimNetwork network, String host) {
        network.lossIn(host, LOSS);
        network.lossOut(host, LOSS);
      }
    },
    DEAF_AT_TIMES("deaf") {
      @Override
      void inject(SimNetwork network, String host) {
        network.deaf(host, DEAF.toNanos(), DEAF_EVERY.toNanos());
      }
    },
    UNHEARD("unheard") {
      @Override
      void inject(SimNetwork network, String host) {
        network.mute(host, true);
      }
    };

    private final String label;

    Fault(String label) {
      this.label = label;
    }

    abstract void inject(SimNetwork network, String host);
  }

  /** Creates the experiment. */
  public RapidExperiment(GossipConfig config, Plan plan) {
    this.config = config;
    this.plan = plan;
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    List<Reading> readings = new ArrayList<>();
    double flaps = 0;
    long lost = 0;
    for (Fault fault : Fault.values()) {
      Population population = Population.joined(seed, config, plan.nodes());
      int healthy = plan.nodes() - plan.faulty();
      FalseDeaths deaths = new FalseDeaths(population, number -> number < healthy);
      Flaps counted = new Flaps(population, healthy);
      for (int number = healthy; number < plan.nodes(); number++) {
        fault.inject(population.mesh().network(), Population.host(number));
      }
      population.mesh().run(plan.length());
      double minutes = plan.length().toSeconds() / 60.0;
      double worst = counted.worst() / minutes;
      progress.accept(
          "%s: state changes a minute at most %.2f, on average %.2f; healthy lost %d"
              .formatted(fault.label, worst, counted.mean() / minutes, deaths.count()));
      readings.add(new Reading("flaps_" + fault.label, worst));
      readings.add(new Reading("flaps_mean_" + fault.label, counted.mean() / minutes));
      readings.add(new Reading("in_use_flaps_" + fault.label, counted.worstInUse() / minutes));
      readings.add(new Reading("healthy_lost_" + fault.label, deaths.count()));
      flaps = Math.max(flaps, worst);
      lost += deaths.count();
    }
    readings.add(new Reading("flaps", flaps));
    readings.add(new Reading("healthy_lost", lost));
    return readings;
  }

  /**
   * Counts status changes of faulty nodes in the views of healthy nodes. Healthy nodes have the
   * lower numbers.
   */
  private static final class Flaps implements Population.Watch {
    private final int healthy;
    private final int[][] changes;
    private final int[][] inUseChanges;

    Flaps(Population population, int healthy) {
      this.healthy = healthy;
      int faulty = population.size() - healthy;
      this.changes = new int[healthy][faulty];
      this.inUseChanges = new int[healthy][faulty];
      population.watch(this);
    }

    @Override
    public void onEvent(int observer, int subject, SwimEvent event) {
      if (observer >= healthy || subject < healthy) {
        return;
      }
      boolean inUse = event instanceof SwimEvent.Joined || event instanceof SwimEvent.Died;
      boolean suspicion =
          event instanceof SwimEvent.Suspected || event instanceof SwimEvent.Cleared;
      if (inUse || suspicion) {
        changes[observer][subject - healthy]++;
      }
      if (inUse) {
        inUseChanges[observer][subject - healthy]++;
      }
    }

    /** Returns the highest count of any pair of observer and faulty node. */
    int worst() {
      return worst(changes);
    }

    /** Like {@link #worst()}, but counts only changes between usable and dead. */
    int worstInUse() {
      return worst(inUseChanges);
    }

    /** Returns the mean count over all pairs of observer and faulty node. */
    double mean() {
      double sum = 0;
      long pairs = 0;
      for (int[] row : changes) {
        for (int count : row) {
          sum += count;
          pairs++;
        }
      }
      return pairs == 0 ? 0 : sum / pairs;
    }

    private static int worst(int[][] counts) {
      int worst = 0;
      for (int[] row : counts) {
        for (int count : row) {
          worst = Math.max(worst, count);
        }
      }
      return worst;
    }
  }
}
