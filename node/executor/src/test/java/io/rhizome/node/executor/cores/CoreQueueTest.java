// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.cores;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.Requester;
import io.rhizome.node.executor.cores.CoreQueue.Part;
import io.rhizome.node.executor.cores.Work.Kind;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the rule for cores in virtual time. Every part takes 40 ms. */
class CoreQueueTest {
  private static final long PART = 40_000_000L;
  private static final Requester STANDARD = new Requester(1, "");

  private static final class Request {
    final int parts;
    int started;
    long endNanos = Long.MAX_VALUE;
    Runnable onEnd = () -> {};

    Request(int parts) {
      this.parts = parts;
    }
  }

  private record Running(Part part, long endNanos) {}

  /** Drives the queue as {@link Workers} does. */
  private static final class Machine {
    final CoreQueue queue;
    final Queue<Running> running = new PriorityQueue<>(Comparator.comparingLong(Running::endNanos));
    final Map<Work, Request> requests = new HashMap<>();
    final Map<Work, Work> parents = new HashMap<>();
    final int cores;
    long now;

    Machine(int cores) {
      this.cores = cores;
      this.queue = new CoreQueue(cores);
    }

    Request send(Requester from, int parts) {
      Request request = new Request(parts);
      add(Kind.REQUEST, from, 1, request);
      fill();
      return request;
    }

    /** Sends another short request whenever one ends. */
    void keepSending(Requester from) {
      send(from, 1).onEnd = () -> keepSending(from);
    }

    private Work add(Kind kind, Requester from, int count, Request request) {
      Work work = new Work(kind, from, count, cores, () -> false, part -> {});
      requests.put(work, request);
      queue.add(now, work);
      return work;
    }

    private void fill() {
      for (Part part = queue.poll(now); part != null; part = queue.poll(now)) {
        Work work = part.work();
        Request request = Objects.requireNonNull(requests.get(work));
        if (work.kind == Kind.REQUEST && request.parts > 1) {
          parents.put(add(Kind.PARTS, work.requester, request.parts, request), work);
        } else {
          request.started++;
          running.add(new Running(part, now + PART));
        }
      }
      assertThat(running).hasSizeLessThanOrEqualTo(cores);
    }

    void runUntil(long nanos) {
      while (!running.isEmpty() && running.element().endNanos() <= nanos) {
        Running next = running.remove();
        now = next.endNanos();
        Work work = next.part().work();
        queue.onEnd(now, work);
        if (work.isDone()) {
          if (parents.containsKey(work)) {
            queue.onEnd(now, parents.get(work));
          }
          Request request = Objects.requireNonNull(requests.get(work));
          request.endNanos = now;
          request.onEnd.run();
        }
        fill();
      }
      now = nanos;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 16, 64})
  void aCallGetsAllCoresAloneAndOneInACrowd(int cores) {
    Machine machine = new Machine(cores);
    machine.send(STANDARD, 1);
    assertThat(machine.queue.coresPerPart()).isEqualTo(cores);
    machine.send(STANDARD, 1);
    assertThat(machine.queue.coresPerPart()).isEqualTo(cores / 2);
    for (int i = 0; i < cores; i++) {
      machine.send(STANDARD, 1);
    }
    assertThat(machine.queue.coresPerPart()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 16, 64})
  void aLoneDocumentKeepsAllCoresBusy(int cores) {
    Machine machine = new Machine(cores);
    Request document = machine.send(STANDARD, 128);

    machine.runUntil(200 * PART);

    assertThat(document.endNanos).isEqualTo(128 * PART / cores);
    assertThat(machine.queue.isIdle()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 16, 64})
  void aQueryWaitsForAtMostOnePartOfTheDocuments(int cores) {
    Machine machine = new Machine(cores);
    for (int i = 0; i < 3; i++) {
      // The oldest is the longest, so it is often overdue.
      machine.send(STANDARD, (300 - 100 * i) * cores);
    }

    for (int i = 0; i < 20; i++) {
      long sent = machine.now;
      Request query = machine.send(STANDARD, 1);
      machine.runUntil(sent + 3 * PART + PART / 7);
      assertThat(query.endNanos - sent - PART).isBetween(0L, PART);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 16, 64})
  void anUrgentDocumentOvertakesShorterOnes(int cores) {
    Machine machine = new Machine(cores);
    for (int i = 0; i < 10; i++) {
      machine.send(STANDARD, 2 * cores);
    }
    Request urgent = machine.send(new Requester(0, ""), 10 * cores);

    machine.runUntil(100 * PART);

    assertThat(urgent.endNanos).isEqualTo(11 * PART);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 16, 64})
  void aStreamOfQueriesStarvesNoDocument(int cores) {
    Machine machine = new Machine(cores);
    for (int i = 0; i < 2 * cores; i++) {
      machine.keepSending(STANDARD);
    }
    Request document = machine.send(STANDARD, 10);
    Request job = machine.send(new Requester(2, ""), 3);

    machine.runUntil(200 * PART);

    assertThat(document.endNanos).isLessThan(50 * PART);
    assertThat(job.endNanos).isBetween(3 * CoreQueue.LOW_PRIORITY_PATIENCE_NANOS, 120 * PART);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 16, 64})
  void tenantsShareTheCoresWhateverTheySend(int cores) {
    Machine machine = new Machine(cores);
    for (int i = 0; i < 2 * cores; i++) {
      machine.keepSending(new Requester(1, "search"));
    }
    Request document = machine.send(new Requester(1, "index"), 1_000 * cores);

    machine.runUntil(100 * PART);

    assertThat(document.started).isBetween(40 * cores, 60 * cores);
  }
}
