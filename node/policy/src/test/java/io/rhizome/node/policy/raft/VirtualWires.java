// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.gossip.NodeId;
import io.rhizome.simulator.SimNetwork;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Carries the calls of voters over a {@link SimNetwork}, whose faults the walk dictates. */
final class VirtualWires {
  /** With the jitter, a message that is not late takes 0.5 to 1 ms. */
  private static final long LATENCY_NANOS = 500_000;

  private final VirtualWorld world;
  private final SimNetwork network;
  private final SortedMap<NodeId, Server> servers = new TreeMap<>();
  private final TreeSet<NodeId> stalled = new TreeSet<>();
  private final List<Runnable> held = new ArrayList<>();
  private Weather weather = Weather.CALM;
  private BiPredicate<NodeId, String> lostAnswer = (from, subject) -> false;
  private final SortedMap<String, Integer> delivered = new TreeMap<>();

  VirtualWires(VirtualWorld world) {
    this.world = world;
    network = world.newNetwork();
    network.topology((one, other) -> LATENCY_NANOS);
    network.jitter(1);
  }

  /** A registered handler and its process. */
  private record Server(VirtualWorld.Incarnation process, VoterTransport.Handler handler) {}

  /**
   * The network's fault rates.
   *
   * @param lost losses per 1000 messages
   * @param repeated duplicates per 1000 messages
   * @param late delays per 1000 messages
   * @param lateNanos the maximum delay
   */
  record Weather(int lost, int repeated, int late, long lateNanos) {
    static final Weather CALM = new Weather(0, 0, 0, 1);
  }

  void weather(Weather now) {
    weather = now;
    network.loss(now.lost() / 1000.0);
    network.duplication(now.repeated() / 1000.0);
    network.reordering(now.late() / 1000.0, now.lateNanos());
  }

  /** Sets the least time that a message takes, without jitter. */
  void latency(long nanos) {
    network.topology((one, other) -> nanos);
    network.jitter(0);
  }

  void cut(NodeId node) {
    network.mute(node.toString(), true);
    network.deaf(node.toString(), true);
  }

  /**
   * Drops the messages between two nodes, which still reach all others. Restores any other link.
   */
  void cutLink(NodeId one, NodeId other) {
    network.heal();
    network.partition(List.of(one.toString()), List.of(other.toString()));
  }

  /** Holds a node's messages back until {@link #heal}, as TCP does during a short outage. */
  void stall(NodeId node) {
    stalled.add(node);
  }

  /** Drops the first response whose sender and subject match. */
  void loseAnswer(BiPredicate<NodeId, String> first) {
    lostAnswer = first;
  }

  private boolean isLost(NodeId from, String subject) {
    boolean lost = lostAnswer.test(from, subject);
    if (lost) {
      lostAnswer = (any, other) -> false;
    }
    return lost;
  }

  /** Ends all cuts and stalls. The weather stays. */
  void heal() {
    network.recover();
    weather(weather);
    stalled.clear();
    held.forEach(Runnable::run);
    held.clear();
  }

  /** Returns the number of delivered snapshot chunks. */
  int installs() {
    return delivered("install");
  }

  /** Returns the number of delivered requests with a subject. */
  int delivered(String subject) {
    return delivered.getOrDefault(subject, 0);
  }

  void gone(NodeId node) {
    servers.remove(node);
  }

  VoterTransport of(NodeId self, VirtualWorld.Incarnation process) {
    return new VoterTransport() {
      @Override
      public CompletionStage<byte[]> call(
          NodeId to, String subject, byte[] body, long timeoutNanos) {
        return VirtualWires.this.call(self, process, to, subject, body, timeoutNanos);
      }

      @Override
      public Future<?> schedule(Runnable task, long delayNanos) {
        return new VirtualExecutor(world, process).schedule(task, delayNanos, TimeUnit.NANOSECONDS);
      }

      @Override
      public void serve(Handler handler) {
        servers.put(self, new Server(process, handler));
      }
    };
  }

  private CompletableFuture<byte[]> call(
      NodeId from,
      VirtualWorld.Incarnation caller,
      NodeId to,
      String subject,
      byte[] body,
      long timeoutNanos) {
    CompletableFuture<byte[]> answer = new CompletableFuture<>();
    var _ =
        world.at(
            world.nowNanos() + timeoutNanos,
            caller,
            null,
            () ->
                answer.completeExceptionally(new TimeoutException(subject + " was not answered")));
    Runnable arrive = () -> arrive(from, caller, to, subject, body, answer);
    send(from, to, null, arrive);
    if (network.duplicates()) {
      send(from, to, null, arrive);
    }
    return answer;
  }

  private void arrive(
      NodeId from,
      VirtualWorld.Incarnation caller,
      NodeId to,
      String subject,
      byte[] body,
      CompletableFuture<byte[]> answer) {
    Server server = servers.get(to);
    if (server == null) {
      send(
          to,
          from,
          caller,
          () -> answer.completeExceptionally(new ConnectException(to + " is not there")));
      return;
    }
    var _ =
        world.at(
            world.nowNanos(),
            server.process,
            null,
            () -> serve(server, from, caller, to, subject, body, answer));
  }

  private void serve(
      Server server,
      NodeId from,
      VirtualWorld.Incarnation caller,
      NodeId to,
      String subject,
      byte[] body,
      CompletableFuture<byte[]> answer) {
    world.note(subject);
    delivered.merge(subject, 1, Integer::sum);
    var _ =
        server
            .handler
            .handle(from, subject, body)
            .whenComplete((got, error) -> {
              if (!isLost(to, subject)) {
                send(to, from, caller, () -> answer(answer, got, error));
              }
            });
  }

  private static void answer(
      CompletableFuture<byte[]> answer, byte[] got, @Nullable Throwable error) {
    if (error == null) {
      answer.complete(got);
    } else {
      answer.completeExceptionally(new ConnectException(String.valueOf(error.getMessage())));
    }
  }

  private void send(
      NodeId from, NodeId to, VirtualWorld.@Nullable Incarnation owner, Runnable arrive) {
    OptionalLong delay = network.datagramDelay(from.toString(), to.toString(), 0);
    if (delay.isEmpty()) {
      return;
    }
    if (stalled.contains(from) || stalled.contains(to)) {
      held.add(() -> send(from, to, owner, arrive));
    } else {
      var _ = world.at(world.nowNanos() + delay.getAsLong(), owner, null, arrive);
    }
  }
}
