// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.EventClock;
import io.rhizome.scheduler.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Patient clients share one slow slot with others of their tenant, who give up requests. */
class PatientClientsTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;
  private static final long HOUR = 3_600 * SECOND;

  private final EventClock time = new EventClock();
  private final Admission<Runnable> admission = new Admission<>(new AdmissionConfig(1, 1, 256));
  private final List<Ticket<Runnable>> rejected = new ArrayList<>();
  private long runNanos = 5 * SECOND;
  private @Nullable Batch batch;

  private Ticket<Runnable> send(Runnable onAnswer) {
    Ticket<Runnable> ticket =
        new Ticket<>("m", "", Priority.STANDARD, time.now() + HOUR, batch, onAnswer);
    follow(admission.offer(time.now(), ticket));
    return ticket;
  }

  private List<Ticket<Runnable>> send(int count) {
    return Stream.generate(() -> send(() -> {})).limit(count).toList();
  }

  private void sendInTurn() {
    send(() -> time.after(MILLI, this::sendInTurn));
  }

  private void startPatientClients(int count) {
    for (int i = 0; i < count; i++) {
      sendInTurn();
    }
    time.pass(12 * runNanos + runNanos / 8);
  }

  private void follow(Admission.Change<Runnable> change) {
    change.refused().forEach(refused -> rejected.add(refused.ticket()));
    change.run().forEach(first -> time.after(runNanos, () -> first.call().forEach(this::answer)));
  }

  private void answer(Ticket<Runnable> ticket) {
    ticket.work().run();
    follow(admission.onEnd(time.now(), ticket, runNanos));
  }

  private void leave(Ticket<Runnable> ticket) {
    var _ = admission.cancel(time.now(), ticket);
  }

  @Test
  void anEditorThatCancelsAtEachKeyShedsNobody() {
    startPatientClients(5);

    for (int key = 0; key < 100; key++) {
      Ticket<Runnable> completion = send(() -> {});
      time.pass(300 * MILLI);
      leave(completion);
    }

    assertThat(rejected).isEmpty();
  }

  @Test
  void aProgramThatIsStoppedOnceShedsNobody() {
    startPatientClients(8);
    List<Ticket<Runnable>> program = send(30);
    time.pass(6 * runNanos);

    program.forEach(this::leave);
    time.pass(30 * runNanos);

    assertThat(rejected).isEmpty();
  }

  @Test
  void eachRequestOfASharedCallCountsAsAClientThatStayed() {
    runNanos = 100 * MILLI;
    batch = new Batch(1, 1, 32);
    startPatientClients(128);

    for (int i = 0; i < 100; i++) {
      Ticket<Runnable> hedged = send(() -> {});
      time.after(250 * MILLI, () -> leave(hedged));
      time.pass(runNanos);
    }

    assertThat(rejected).isEmpty();
  }

  @Test
  void oneClientThatLeavesAnOverflowingQueueDoesNotEmptyIt() {
    runNanos = 200 * MILLI;
    List<Ticket<Runnable>> queued = send(150);
    for (int i = 0; i < 200; i++) {
      send(3);
      time.pass(50 * MILLI);
    }
    assertThat(rejected).isNotEmpty();

    leave(queued.get(100));
    time.pass(60 * SECOND);

    assertThat(rejected).doesNotContainAnyElementsOf(queued);
  }
}
