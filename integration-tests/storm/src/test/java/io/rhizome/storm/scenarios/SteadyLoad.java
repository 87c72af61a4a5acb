// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** A client that keeps classifying digits without retries. A failed request is a violation. */
final class SteadyLoad implements AutoCloseable {
  /** Little more than a round trip between two sites, so a kill mostly hits a request in flight. */
  private static final Duration PERIOD = Duration.ofMillis(50);

  private final World world;
  private final SortedSet<Integer> servers = new TreeSet<>();
  private final CompletableFuture<Void> client;
  private int answers;
  private Duration slowest = Duration.ZERO;
  private boolean closed;

  SteadyLoad(World world, Digits digits, int entry) {
    this.world = world;
    client = world.spawn("client", () -> send(digits, entry));
  }

  private void send(Digits digits, int entry) {
    while (!closed) {
      Duration sent = world.now();
      Duration next = sent.plus(PERIOD);
      servers.add(digits.classify(entry, answers));
      answers++;

      slowest = Collections.max(List.of(slowest, world.now().minus(sent)));
      if (world.now().compareTo(next) < 0) {
        world.pass(next.minus(world.now()));
      }
    }
  }

  /** The nodes that have served a request so far. */
  SortedSet<Integer> servers() {
    return servers;
  }

  /** The longest time that a request has taken. */
  Duration slowest() {
    return slowest;
  }

  void awaitAnswers(int more) {
    int goal = answers + more;
    world.await(ScriptedMesh.LIMIT, () -> answers >= goal || client.isDone());
    assertThat(answers).as("answers").isGreaterThanOrEqualTo(goal);
  }

  /** Stops the client, and waits for its last answer. */
  @Override
  public void close() {
    closed = true;
    client.join();
  }
}
