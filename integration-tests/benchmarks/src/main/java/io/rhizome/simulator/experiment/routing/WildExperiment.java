// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.routing;

import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import io.rhizome.simulator.experiment.Experiment;
import io.rhizome.simulator.experiment.Reading;
import io.rhizome.simulator.routing.Antagonist;
import io.rhizome.simulator.routing.ClientRequest;
import io.rhizome.simulator.routing.RandomStreams;
import io.rhizome.simulator.routing.RoutingMesh;
import io.rhizome.simulator.routing.RoutingPolicy;
import io.rhizome.simulator.routing.Setup;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Fuzzes routing with random requests, meshes, policies, inconsistent views, crashes, hangs,
 * restarts, one-way cuts and packet loss. Counts policy violations, routing loops and missed
 * deadlines.
 */
public final class WildExperiment implements Experiment {
  private static final long MILLI = 1_000_000L;

  /** The routers, assigned to meshes in rotation. */
  private static final List<String> POLICIES =
      List.of(
          "hot_cold",
          "power_of_two",
          "c3",
          "prequal",
          "zone_aware",
          "peak_ewma",
          "ring_hash",
          "least_request",
          "round_robin",
          "weighted",
          "random",
          "two_choices");

  private static final List<Priority> PRIORITIES = List.of(Priority.values());

  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param meshes the number of meshes, each with its own topology, policy and router
   * @param requests the requests per mesh
   */
  public record Plan(int meshes, int requests) {
    /** Returns the full plan of 100,000 requests. */
    public static Plan full() {
      return new Plan(400, 250);
    }

    /** Returns a quarter of the full plan. */
    public static Plan quick() {
      return new Plan(100, 250);
    }
  }

  /** Creates the experiment. */
  public WildExperiment(Plan plan) {
    this.plan = plan;
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    long forbidden = 0;
    long loops = 0;
    long late = 0;
    long twice = 0;
    long answered = 0;
    long relayed = 0;
    long hash = 7;
    for (int mesh = 0; mesh < plan.meshes(); mesh++) {
      RoutingInvariants invariants = new MeshRun(seed, mesh).execute();
      forbidden += invariants.forbidden();
      loops += invariants.loops();
      late += invariants.late(plan.requests());
      twice += invariants.twice();
      answered += invariants.answered();
      relayed += invariants.relayed();
      hash = hash * 31 + invariants.hash();
    }
    progress.accept(
        "wild: %d requests, %d answered, %d times through a relay, hash %x"
            .formatted((long) plan.meshes() * plan.requests(), answered, relayed, hash));
    return List.of(
        new Reading("wild_requests", (double) plan.meshes() * plan.requests()),
        new Reading("wild_answered", answered),
        new Reading("wild_relayed", relayed),
        new Reading("wild_twice", twice),
        // Keep 32 bits, which a double represents exactly.
        new Reading("wild_hash", hash & 0xffff_ffffL),
        new Reading("forbidden", forbidden),
        new Reading("loops", loops),
        new Reading("late", late));
  }

  /** The run of a single mesh until all requests have ended. */
  private final class MeshRun {
    private final SplittableRandom random;
    private final int nodes;
    private final InconsistentKnowledge knowledge;
    private final RoutingInvariants invariants;
    private final RoutingMesh mesh;
    private final int entries;
    private int victim = -1;

    MeshRun(long seed, int number) {
      random = new RandomStreams(seed).of("wild", number);
      nodes = 3 + random.nextInt(10);
      entries = 1 + nodes / 2;
      knowledge = new InconsistentKnowledge(nodes, random.split());
      invariants = new RoutingInvariants(knowledge);
      long[] rtts = random.longs((long) nodes * nodes, 0, 40 * MILLI).toArray();
      List<Setup.Spec> specs = new ArrayList<>();
      for (int i = 0; i < nodes; i++) {
        double speed = 0.5 + random.nextDouble();
        specs.add(new Setup.Spec(1 + random.nextInt(3), speed, Antagonist.NONE));
      }
      Setup setup =
          new Setup(
              specs,
              (from, to) -> from == to ? 0 : rtts[from * nodes + to],
              0.3,
              0.02,
              true,
              random.nextInt(40),
              10 * MILLI,
              Setup.Reports.CURRENT);
      RoutingPolicy policy = RoutingPolicy.of(POLICIES.get(number % POLICIES.size()));
      mesh = new RoutingMesh(random.nextLong(), setup, knowledge, policy, invariants);
    }

    RoutingInvariants execute() {
      long at = 0;
      for (int i = 0; i < plan.requests(); i++) {
        at += random.nextLong(12 * MILLI);
        ClientRequest call = drawCall(i, at);
        mesh.queue().at(at, () -> enter(call));
      }
      for (long moment = 0; moment < at; moment += 50 * MILLI) {
        mesh.queue().at(moment, this::disturb);
      }
      mesh.queue().runUntil(at + 4_000 * MILLI);
      return invariants;
    }

    private ClientRequest drawCall(int number, long at) {
      Request.Client client =
          new Request.Client(
              "tenant-" + random.nextInt(InconsistentKnowledge.TENANTS + 1),
              "",
              "" + random.nextInt(5));
      Request request =
          Request.entering("m", random.nextInt(3), 100)
              .withClient(client)
              .withPriority(PRIORITIES.get(random.nextInt(3)));
      long deadline = at + 1 + random.nextLong(1_000 * MILLI);
      double work = 10 * MILLI * RandomStreams.exponential(random);
      return new ClientRequest(
          number,
          random.nextInt(entries),
          random.nextInt(4) == 0 ? request.once() : request,
          at,
          deadline,
          work);
    }

    /** Submits a request, using the next entry node if its own is down. */
    private void enter(ClientRequest call) {
      if (call.entry() == victim) {
        int next = (call.entry() + 1) % entries;
        mesh.enter(
            new ClientRequest(
                call.number(),
                next,
                call.request(),
                call.arrivedNanos(),
                call.deadlineNanos(),
                call.workNanos()));
      } else {
        mesh.enter(call);
      }
    }

    /**
     * Changes views and links, and kills or hangs one node at a time. Entry nodes never hang,
     * because only the client's own timer could end their requests.
     */
    private void disturb() {
      knowledge.renew(random.nextInt(nodes));
      mesh.cut(random.nextInt(nodes), random.nextInt(nodes), random.nextInt(3) > 0);
      for (int i = 0; i < 2; i++) {
        mesh.cut(random.nextInt(nodes), random.nextInt(nodes), false);
      }
      if (victim >= 0) {
        mesh.hang(victim, false);
        mesh.restart(victim);
        victim = -1;
      } else if (random.nextInt(3) > 0) {
        victim = random.nextInt(nodes);
        if (victim < entries || random.nextBoolean()) {
          mesh.kill(victim);
        } else {
          mesh.hang(victim, true);
        }
      }
    }
  }
}
