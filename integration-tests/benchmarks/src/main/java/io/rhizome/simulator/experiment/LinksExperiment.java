// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.simulator.SimNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/**
 * Cuts links in a small mesh: one direction of a link, both directions, or all but one of a node's
 * links. Measures false deaths and the time from the first failed probe until the prober knows a
 * relay.
 */
public final class LinksExperiment implements Experiment {
  /** The duration of a link failure, which is also the reading if no relay is found. */
  private static final Duration BROKEN = Duration.ofMinutes(5);

  /** The time allowed for a restored link to be used again. */
  private static final Duration MENDED = Duration.ofMinutes(1);

  private final GossipConfig config;
  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param nodes the mesh size
   * @param meshes the number of trials per kind of failure, each with a random link
   */
  public record Plan(int nodes, int meshes) {
    /** Returns the full plan. */
    public static Plan full() {
      return new Plan(20, 10);
    }

    /** Returns a shorter plan for quick runs. */
    public static Plan quick() {
      return new Plan(20, 3);
    }
  }

  private enum Failure {
    /** The link from a to c is cut. */
    ONE_WAY("one way"),
    /** The link between a and c is cut in both directions. */
    BOTH_WAYS("both ways"),
    /** All links of c are cut, except the link to b. */
    ALL_BUT_ONE("all but one");

    private final String label;

    Failure(String label) {
      this.label = label;
    }

    void inject(Population population, int a, int b, int c) {
      SimNetwork network = population.mesh().network();
      if (this == ALL_BUT_ONE) {
        for (int other : population.running()) {
          if (other != b && other != c) {
            network.cutOneWay(Population.host(other), Population.host(c));
            network.cutOneWay(Population.host(c), Population.host(other));
          }
        }
        return;
      }
      network.cutOneWay(Population.host(a), Population.host(c));
      if (this == BOTH_WAYS) {
        network.cutOneWay(Population.host(c), Population.host(a));
      }
    }
  }

  /** Creates the experiment. */
  public LinksExperiment(GossipConfig config, Plan plan) {
    this.config = config;
    this.plan = plan;
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    List<Reading> readings = new ArrayList<>();
    List<Double> all = new ArrayList<>();
    List<Double> again = new ArrayList<>();
    long deaths = 0;
    for (Failure failure : Failure.values()) {
      List<Double> relayed = new ArrayList<>();
      long deathsHere = 0;
      for (int i = 0; i < plan.meshes(); i++) {
        Trial trial = trial(seed * 1_000 + i, failure);
        relayed.addAll(trial.relaySeconds());
        again.addAll(trial.directSeconds());
        deathsHere += trial.deaths();
      }
      progress.accept(
          "%s: a relay is known after %.2f s, at most %.2f s; deaths %d"
              .formatted(
                  failure.label, Quantiles.median(relayed), Quantiles.worst(relayed), deathsHere));
      String name = failure.label.replace(' ', '_');
      readings.add(new Reading("relay_" + name + "_s", Quantiles.worst(relayed)));
      readings.add(new Reading("link_deaths_" + name, deathsHere));
      if (failure != Failure.ALL_BUT_ONE) {
        all.addAll(relayed);
        deaths += deathsHere;
      }
    }
    readings.add(new Reading("relay_s", Quantiles.worst(all)));
    readings.add(new Reading("relay_median_s", Quantiles.median(all)));
    readings.add(new Reading("direct_again_s", Quantiles.worst(again)));
    readings.add(new Reading("link_deaths", deaths));
    return readings;
  }

  private record Trial(List<Double> relaySeconds, List<Double> directSeconds, long deaths) {}

  private Trial trial(long seed, Failure failure) {
    Population population = Population.joined(seed, config, plan.nodes());
    Random random = new Random(seed);
    int a = random.nextInt(plan.nodes());
    int c = (a + 1 + random.nextInt(plan.nodes() - 1)) % plan.nodes();
    int b = (c + 1) % plan.nodes() == a ? (c + 2) % plan.nodes() : (c + 1) % plan.nodes();
    population.mesh().run(Duration.ofSeconds(30));
    FalseDeaths deaths = new FalseDeaths(population, number -> true);
    failure.inject(population, a, b, c);
    IntPredicate canRelay = failure == Failure.ALL_BUT_ONE ? n -> n == b : n -> n != a && n != c;
    LinkWatch there = new LinkWatch(population, a, c, canRelay);
    LinkWatch back = new LinkWatch(population, c, a, canRelay);
    population.mesh().run(BROKEN);
    List<Double> relayed = List.of(there.relaySeconds(), back.relaySeconds());
    population.mesh().network().heal();
    there.mended();
    back.mended();
    population.mesh().run(MENDED);
    return new Trial(relayed, List.of(there.directSeconds(), back.directSeconds()), deaths.count());
  }

  /** Measures when one node switches between the direct and a relayed path to another. */
  private static final class LinkWatch implements Population.Watch {
    private final Population population;
    private final int observer;
    private final int subject;
    private final IntPredicate canRelay;
    private long attemptNanos = -1;
    private long relayNanos = -1;
    private long mendedNanos = -1;
    private long directNanos = -1;

    LinkWatch(Population population, int observer, int subject, IntPredicate canRelay) {
      this.population = population;
      this.observer = observer;
      this.subject = subject;
      this.canRelay = canRelay;
      population.watch(this);
      NodeId probed = population.node(subject).id();
      population
          .mesh()
          .onSend((from, to, packet) -> {
            if (attemptNanos < 0
                && from == population.node(observer)
                && packet.stream().anyMatch(message -> isPing(message, probed))) {
              attemptNanos = population.nowNanos();
            }
          });
    }

    private static boolean isPing(Message message, NodeId probed) {
      return message instanceof Message.Ping ping && ping.target().equals(probed);
    }

    @Override
    public void onEvent(int eventObserver, int eventSubject, SwimEvent event) {
      if (eventObserver != observer || eventSubject != subject) {
        return;
      }
      Reachability now = population.node(eventObserver).reachability(population.node(eventSubject));
      if (relayNanos < 0 && mendedNanos < 0 && isRelay(now)) {
        relayNanos = population.nowNanos();
      } else if (mendedNanos >= 0 && directNanos < 0 && now.equals(Reachability.DIRECT)) {
        directNanos = population.nowNanos();
      }
    }

    private boolean isRelay(Reachability now) {
      return now instanceof Reachability.Via via && canRelay.test(population.number(via.relay()));
    }

    void mended() {
      mendedNanos = population.nowNanos();
      boolean direct =
          population
              .node(observer)
              .reachability(population.node(subject))
              .equals(Reachability.DIRECT);
      directNanos = direct ? mendedNanos : -1;
    }

    double relaySeconds() {
      if (relayNanos < 0) {
        return BROKEN.toSeconds();
      }
      return attemptNanos < 0 ? 0 : Math.max(0, relayNanos - attemptNanos) / 1e9;
    }

    double directSeconds() {
      return directNanos < 0 ? MENDED.toSeconds() : (directNanos - mendedNanos) / 1e9;
    }
  }
}
