// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.rhizome.it.Load;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ProposalId;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;

/**
 * Threads that write sequentially until closed. An unanswered write is retried on the next node
 * with the same proposal id.
 */
final class Writers implements AutoCloseable {
  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final int NAMES = 25;

  private final PolicyMesh mesh;
  private final RandomGenerator random = new SecureRandom();
  private final AtomicInteger unanswered = new AtomicInteger();
  private final Load load = new Load();

  /**
   * Starts the writers.
   *
   * @param pauseNanos the pause after each write
   */
  Writers(PolicyMesh mesh, int count, long pauseNanos) {
    this.mesh = mesh;
    for (int i = 0; i < count; i++) {
      int writer = i;
      AtomicInteger node = new AtomicInteger(writer % mesh.size() + 1);
      load.add(Duration.ofNanos(pauseNanos), number -> write(writer, number, node));
    }
  }

  /** Returns the number of writes that timed out with an unknown outcome. */
  int unanswered() {
    return unanswered.get();
  }

  /** Writes at a node, which becomes the one that acknowledged the write. */
  private boolean write(int writer, int i, AtomicInteger node) {
    Acks acks = mesh.acks();
    ProposalId id = ProposalId.random(random);
    Change change =
        Change.put(
            ProposalSigner.key("writer-%d-%d".formatted(writer, i % NAMES)),
            ProposalSigner.body("mark-" + i),
            Change.ANY);
    ProposalOutcome outcome =
        mesh.nodes()
            .propose(
                node.get(),
                mesh.author().request(id, acks.newest(), change),
                System.nanoTime() + LIMIT_NANOS);
    if (outcome instanceof ProposalOutcome.Acknowledged acknowledged) {
      acks.add(id, acknowledged.version());
      node.set(acknowledged.node());
    } else if (outcome instanceof ProposalOutcome.Refused refused) {
      mesh.observed().contradiction("a write was refused: " + refused);
    } else {
      unanswered.incrementAndGet();
    }
    return true;
  }

  /** Waits for {@code more} additional acknowledged writes. */
  void awaitMore(int more) {
    int wanted = mesh.acks().count() + more;
    mesh.await(wanted + " acknowledged", () -> mesh.acks().count() >= wanted);
  }

  /** Stops the writers and waits for their last writes. */
  @Override
  public void close() {
    load.close();
  }
}
