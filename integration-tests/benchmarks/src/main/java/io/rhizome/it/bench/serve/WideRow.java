// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.gossip.NodeId;
import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.scheduler.share.SharePlan;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.simulator.request.Workers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;

/** Shares one request among simulated nodes, by the shipped {@link SharePlan}. */
final class WideRow implements MeshRow<WideRow.Pool> {
  private static final int NODES = 16;
  private static final int PASSAGES = 1_000;
  private static final double NANOS_PER_TOKEN = 350_000;
  private static final long MILLI = 1_000_000;

  @Override
  public String name() {
    return "wide";
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "1,000 passages at 16 simulated workers of speeds from 0.5 to 2, over the ideal share. The plan",
        "first takes them for equal. Round trips are 2 to 20 ms. A part costs its holder 2 ms and the entry",
        "1 ms, and its run time varies by 20%. Routing and admission are not simulated.");
  }

  @Override
  public Object kind() {
    return name();
  }

  @Override
  public Pool createMesh(Checkout checkout) {
    return new Pool();
  }

  @Override
  public Readings run(Pool pool, Scale scale) {
    return new Readings().with("ratio", pool.run());
  }

  /** The nodes and the request, in virtual time. */
  static final class Pool implements MeshRow.Mesh {
    private final Random random = new Random(1);
    private final VirtualTime time = new VirtualTime();
    private final EventQueue events = new EventQueue(time);
    private final long[] tokens = random.longs(PASSAGES, 40, 200).toArray();
    private final SharePlan plan = new SharePlan(tokens);
    private final Workers entry = new Workers(time, events, 1, 1);
    private final List<SharePlan.Offer> offers = new ArrayList<>();
    private final Map<NodeId, Node> nodes = new HashMap<>();
    private final Set<SharePlan.Part> running = new HashSet<>();

    private record Node(Workers workers, long oneWayNanos) {}

    private double run() {
      double allSpeed = 0;
      for (byte i = 0; i < NODES; i++) {
        double speed = random.nextDouble(0.5, 2);
        allSpeed += speed;
        NodeId id = NodeId.ofPublicKey(new byte[] {i});
        Node node =
            new Node(new Workers(time, events, 1, speed), random.nextLong(MILLI, 10 * MILLI));
        nodes.put(id, node);
        offers.add(new SharePlan.Offer(id, 2 * node.oneWayNanos(), NANOS_PER_TOKEN, 1));
      }
      sendParts();
      while (!plan.isComplete()) {
        if (!events.runNext(Long.MAX_VALUE)) {
          throw new IllegalStateException("rows wait, but no part runs");
        }
      }
      return time.nowNanos() / (Arrays.stream(tokens).sum() * NANOS_PER_TOKEN / allSpeed);
    }

    private void sendParts() {
      for (SharePlan.Part part : plan.assign(time.nowNanos(), offers)) {
        Node node = Objects.requireNonNull(nodes.get(part.holder()));
        double nanos =
            2 * MILLI
                + Arrays.stream(tokens, part.from(), part.to()).sum()
                    * NANOS_PER_TOKEN
                    * random.nextDouble(0.8, 1.2);
        running.add(part);
        runAndSend(
            entry,
            MILLI,
            node,
            () -> runAndSend(node.workers(), nanos, node, () -> onAnswer(part)));
      }
    }

    private void runAndSend(Workers workers, double nanos, Node link, Runnable onArrival) {
      Runnable _ =
          workers.run(nanos, ran -> events.at(time.nowNanos() + link.oneWayNanos(), onArrival));
    }

    private void onAnswer(SharePlan.Part part) {
      if (running.remove(part)) {
        plan.onAnswer(time.nowNanos(), part).forEach(running::remove);
        sendParts();
      }
    }

    @Override
    public String logTails() {
      return "";
    }

    @Override
    public void close() {}
  }
}
