// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.grpc.Status;
import io.rhizome.it.Load;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ProposalId;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs concurrent compare-and-set writes on a few resources while the leader is killed once and
 * suspended once. Then checks the history for linearizability.
 */
final class CasPart {
  private static final int WORKERS = 12;
  private static final int KEYS = 16;
  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final long HANG_SECONDS = 3;
  private static final Pattern FOUND = Pattern.compile("found (\\d+)|(does not exist)");

  private final PolicyMesh mesh;
  private final int calls;
  private final RandomGenerator random = new SecureRandom();
  private final AtomicInteger next = new AtomicInteger();
  private final AtomicLongArray known = new AtomicLongArray(KEYS);
  private final List<Call> done = new ArrayList<>();
  private final String prefix;

  private CasPart(PolicyMesh mesh, int calls) {
    this.mesh = mesh;
    this.calls = calls;
    this.prefix = "cas-" + mesh.acks().newest() + "-";
  }

  private record Call(
      int key,
      ProposalId id,
      long expected,
      ProposalOutcome outcome,
      long calledNanos,
      long endNanos) {}

  /**
   * The outcome of the run.
   *
   * @param fault the linearizability violation, if any
   */
  record Measurements(int written, int refused, int unanswered, Optional<String> fault) {}

  static Measurements run(PolicyMesh mesh, int calls) throws IOException, InterruptedException {
    CasPart part = new CasPart(mesh, calls);
    try (Load load = new Load()) {
      for (int i = 0; i < WORKERS; i++) {
        load.add(Duration.ZERO, part.new Writer(i));
      }
      part.injectFaults();
    }
    return part.checkHistory();
  }

  private void injectFaults() throws IOException, InterruptedException {
    mesh.await("a third of the calls", () -> next.get() >= calls / 3);
    int leader = mesh.leader();
    mesh.node(leader).kill();
    mesh.start(List.of(leader));
    mesh.await("two thirds of the calls", () -> next.get() >= 2 * calls / 3);
    leader = mesh.leader();
    mesh.node(leader).suspend();
    TimeUnit.SECONDS.sleep(HANG_SECONDS);
    mesh.node(leader).resume();
    mesh.await("the last call", () -> next.get() >= calls);
  }

  /** A client that stays with the node that acknowledged its last write. */
  private final class Writer implements Load.BlockingClient {
    private final int worker;
    private final Random keys;
    private int node;

    Writer(int worker) {
      this.worker = worker;
      keys = new Random(worker);
      node = worker % mesh.size() + 1;
    }

    @Override
    public boolean send(int number) {
      if (next.getAndIncrement() >= calls) {
        return false;
      }
      int key = keys.nextInt(KEYS);
      long expected = known.get(key);
      ProposalId id = ProposalId.random(random);
      Change change =
          Change.put(
              ProposalSigner.key(prefix + key), ProposalSigner.body("worker-" + worker), expected);
      long called = System.nanoTime();
      ProposalOutcome outcome =
          mesh.nodes()
              .propose(
                  node,
                  mesh.author().request(id, mesh.acks().newest(), change),
                  called + LIMIT_NANOS);
      long ended = System.nanoTime();
      if (outcome instanceof ProposalOutcome.Acknowledged acknowledged) {
        mesh.acks().add(id, acknowledged.version());
        node = acknowledged.node();
        recordVersion(key, acknowledged.version());
      } else if (outcome instanceof ProposalOutcome.Refused refused) {
        conflictingVersion(refused).ifPresent(version -> recordVersion(key, version));
      }
      synchronized (done) {
        done.add(new Call(key, id, expected, outcome, called, ended));
      }
      return true;
    }
  }

  private void recordVersion(int key, long version) {
    known.accumulateAndGet(key, version, Math::max);
  }

  /** Returns the version named in a conflict, or empty for any other rejection. */
  private static Optional<Long> conflictingVersion(ProposalOutcome.Refused refused) {
    Matcher names = FOUND.matcher(refused.why());
    if (refused.code() != Status.Code.ABORTED || !names.find()) {
      return Optional.empty();
    }
    return Optional.of(names.group(1) == null ? CasHistory.ABSENT : Long.valueOf(names.group(1)));
  }

  /** Checks the history after all nodes catch up. Observed records resolve unanswered calls. */
  private Measurements checkHistory() {
    var _ = Audit.of(mesh);
    CasHistory history = new CasHistory();
    int written = 0;
    int refusals = 0;
    int unanswered = 0;
    for (Call call : List.copyOf(done)) {
      String register = prefix + call.key;
      Optional<Long> committed = mesh.observed().version(call.id);
      if (call.outcome instanceof ProposalOutcome.Acknowledged acknowledged) {
        written++;
        history.wrote(
            register, call.expected, acknowledged.version(), call.calledNanos, call.endNanos);
      } else if (call.outcome instanceof ProposalOutcome.Refused refused) {
        refusals++;
        conflictingVersion(refused)
            .ifPresent(version ->
                history.refused(register, call.expected, version, call.calledNanos, call.endNanos));
        committed.ifPresent(version ->
            mesh.observed()
                .contradiction("%s was refused and is version %d".formatted(call, version)));
      } else {
        unanswered++;
        committed.ifPresent(version ->
            history.wrote(register, call.expected, version, call.calledNanos, CasHistory.NEVER));
      }
    }
    return new Measurements(written, refusals, unanswered, history.fault());
  }
}
