// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Priority;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Waiting requests that share a call of their model. */
class SharedCallsTest {
  private static final long SECOND = 1_000_000_000L;

  private final Admission<String> admission = new Admission<>(AdmissionConfig.of(1, 64));
  private final Ticket<String> running = offered("running", "", Priority.STANDARD, null);

  private Ticket<String> offered(
      String work, String tenant, Priority priority, @Nullable Batch batch) {
    Ticket<String> ticket = new Ticket<>("minilm", tenant, priority, 10 * SECOND, batch, work);
    var _ = admission.offer(0, ticket);
    return ticket;
  }

  private void waits(String work, Object kind, int rows) {
    offered(work, "", Priority.STANDARD, new Batch(kind, rows, 4));
  }

  private static List<String> works(Ticket<String> first) {
    return first.call().stream().map(Ticket::work).toList();
  }

  /** The calls that run one after another until nothing waits. */
  private List<List<String>> calls() {
    List<List<String>> calls = new ArrayList<>();
    Ticket<String> last = running;
    while (true) {
      List<Ticket<String>> next = new ArrayList<>();
      for (Ticket<String> ticket : last.call()) {
        assertThat(next).as("the place is free once all of a call ended").isEmpty();
        next.addAll(admission.onEnd(1, ticket, 1_000).run());
      }
      if (next.isEmpty()) {
        return calls;
      }
      assertThat(next).hasSize(1);
      last = next.get(0);
      calls.add(works(last));
    }
  }

  @Test
  void thoseOfOneKindThatWaitRunTogetherAsFarAsItPays() {
    waits("a", 32, 1);
    waits("b", 32, 2);
    waits("c", 64, 1);
    waits("d", 32, 1);
    waits("e", 32, 1);

    assertThat(calls()).containsExactly(List.of("a", "b", "d"), List.of("c"), List.of("e"));
    assertThat(admission.waiting()).isZero();
    assertThat(admission.running()).isZero();
  }

  @Test
  void aMoreUrgentRequestIsNotHeldUpByLessUrgentOnes() {
    offered("batch", "", Priority.BATCH, new Batch(32, 1, 4));
    offered("urgent", "", Priority.INTERACTIVE, new Batch(32, 1, 4));

    assertThat(calls()).containsExactly(List.of("urgent"), List.of("batch"));
  }

  @Test
  void tenantsTakeTurnsWithinACall() {
    for (int i = 1; i <= 5; i++) {
      offered("a" + i, "a", Priority.STANDARD, new Batch(32, 1, 4));
    }
    offered("b1", "b", Priority.STANDARD, new Batch(32, 1, 4));

    assertThat(calls().get(0)).contains("b1").hasSize(4);
  }

  @Test
  void aTenantPassesATurnForEachRequestThatSharedACall() {
    for (int i = 1; i <= 8; i++) {
      offered("a" + i, "a", Priority.STANDARD, new Batch(32, 1, 4));
    }
    for (int i = 1; i <= 5; i++) {
      offered("b" + i, "b", Priority.STANDARD, null);
    }

    assertThat(calls())
        .containsExactly(
            List.of("a1", "a2", "a3", "a4"),
            List.of("b1"),
            List.of("b2"),
            List.of("b3"),
            List.of("b4"),
            List.of("a5", "a6", "a7", "a8"),
            List.of("b5"));
  }

  @Test
  void oneThatWasCancelledIsInNoCall() {
    waits("a", 32, 1);
    Ticket<String> cancelled = offered("b", "", Priority.STANDARD, new Batch(32, 1, 4));
    waits("c", 32, 1);
    assertThat(admission.cancel(0, cancelled)).isTrue();

    assertThat(calls()).containsExactly(List.of("a", "c"));
  }
}
