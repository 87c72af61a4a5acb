// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.EventClock;
import io.rhizome.scheduler.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs {@link Admission} with four slots and runs of 200 ms. A run ends if its client leaves, as at
 * an engine.
 */
class QueueSheddingTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;
  private static final long HOUR = 3_600 * SECOND;
  private static final long RUN = 200 * MILLI;
  private static final int SLOTS = 4;
  private static final int CAPACITY = 20;

  private final EventClock time = new EventClock();
  private final Admission<Call> admission = new Admission<>(new AdmissionConfig(SLOTS, SLOTS, 256));
  private final Random random = new Random(1);

  /** Clients with the same habits, and what became of their requests. */
  private final class Clients {
    final String tenant;
    final long patienceNanos;
    final long timeoutNanos;
    final List<Long> latencies = new ArrayList<>();
    int rejected;
    int left;

    Clients(String tenant, long patienceNanos, long timeoutNanos) {
      this.tenant = tenant;
      this.patienceNanos = patienceNanos;
      this.timeoutNanos = timeoutNanos;
    }

    void send(Runnable onEnd) {
      Call call = new Call(this, onEnd);
      Ticket<Call> ticket =
          new Ticket<>("m", tenant, Priority.STANDARD, time.now() + timeoutNanos, call);
      time.after(patienceNanos, () -> leave(ticket));
      follow(admission.offer(time.now(), ticket));
    }

    void sendInTurn() {
      send(() -> time.after(MILLI, this::sendInTurn));
    }

    void arrive(double load, int seconds) {
      double gapNanos = SECOND / (load * CAPACITY);
      double at = 0;
      while (at < (double) (seconds * SECOND)) {
        time.after((long) at, () -> send(() -> {}));
        at -= StrictMath.log(1 - random.nextDouble()) * gapNanos;
      }
      time.pass(seconds * SECOND);
    }

    void forget() {
      latencies.clear();
      rejected = 0;
      left = 0;
    }
  }

  private final class Call {
    final long sentNanos = time.now();
    final Clients clients;
    final Runnable onEnd;
    boolean ended;

    Call(Clients clients, Runnable onEnd) {
      this.clients = clients;
      this.onEnd = onEnd;
    }

    void end() {
      ended = true;
      onEnd.run();
    }
  }

  private void leave(Ticket<Call> ticket) {
    if (!ticket.work().ended) {
      ticket.work().clients.left++;
      ticket.work().end();
      if (!admission.cancel(time.now(), ticket)) {
        follow(admission.onEnd(time.now(), ticket, -1));
      }
    }
  }

  private void answer(Ticket<Call> ticket) {
    Call call = ticket.work();
    if (!call.ended) {
      call.clients.latencies.add(time.now() - call.sentNanos);
      call.end();
      follow(admission.onEnd(time.now(), ticket, RUN));
    }
  }

  private void follow(Admission.Change<Call> change) {
    change.run().forEach(ticket -> time.after(RUN, () -> answer(ticket)));
    for (Admission.Refused<Call> refused : change.refused()) {
      refused.ticket().work().clients.rejected++;
      refused.ticket().work().end();
    }
  }

  @ParameterizedTest
  @CsvSource({"1.5, 2, 3600", "3, 2, 3600", "10, 2, 3600", "3, 3, 3"})
  void keepsItsGoodputInASpikeAndRecoversAfterIt(double load, int patience, int timeout) {
    Clients clients = new Clients("", patience * SECOND, timeout * SECOND);
    clients.arrive(0.8, 10);
    clients.forget();

    clients.arrive(load, 30);
    assertThat(clients.latencies.size()).isGreaterThan((int) (0.9 * 30 * CAPACITY));

    clients.arrive(0.5, 3);
    clients.forget();
    clients.arrive(0.5, 10);
    assertThat(clients.rejected + clients.left).isZero();
    assertThat(clients.latencies).allMatch(nanos -> nanos < 3 * RUN);
  }

  @Test
  void aQueueThatKeepsOverflowingBecomesShort() {
    Clients clients = new Clients("", HOUR, HOUR);
    clients.arrive(3, 20);
    clients.forget();

    clients.arrive(3, 10);

    assertThat(clients.latencies).hasSizeGreaterThan(195).allMatch(nanos -> nanos < 2 * SECOND);
  }

  @Test
  void takesALongBurstAgainAfterASpike() {
    Clients clients = new Clients("", 60 * SECOND, HOUR);
    clients.arrive(3, 20);
    clients.arrive(0.8, 30);
    clients.forget();

    for (int i = 0; i < 150; i++) {
      clients.send(() -> {});
    }
    time.pass(20 * SECOND);

    assertThat(clients.rejected).isZero();
  }

  @Test
  void aStandingQueueOfPatientClientsShedsNothing() {
    Clients patient = patientClients("");

    time.pass(60 * SECOND);

    assertThat(patient.rejected).isZero();
  }

  @Test
  void aProgramThatIsStoppedWithAllItsRequestsShedsNothing() {
    Clients patient = patientClients("");
    time.pass(10 * SECOND);
    Clients stopped = new Clients("", SECOND, HOUR);
    for (int i = 0; i < 40; i++) {
      stopped.send(() -> {});
    }

    time.pass(30 * SECOND);

    assertThat(stopped.left).isEqualTo(40);
    assertThat(patient.rejected).isZero();
  }

  @ParameterizedTest
  @CsvSource({"other, 3600", "'', 1"})
  void hastyClientsOfAnotherTenantOrWithShortDeadlinesShedOnlyTheirOwnRequests(
      String tenant, int timeout) {
    Clients patient = patientClients("");
    Clients hasty = new Clients(tenant, SECOND, timeout * SECOND);

    hasty.arrive(3, 30);

    assertThat(hasty.rejected).isGreaterThan(1_000);
    assertThat(patient.rejected).isZero();
  }

  private Clients patientClients(String tenant) {
    Clients patient = new Clients(tenant, HOUR, HOUR);
    for (int i = 0; i < 100; i++) {
      patient.sendInTurn();
    }
    return patient;
  }
}
