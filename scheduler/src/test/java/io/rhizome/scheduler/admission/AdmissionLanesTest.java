// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Priority;
import org.junit.jupiter.api.Test;

class AdmissionLanesTest {
  private static final long SECOND = 1_000_000_000L;
  private final AdmissionLanes<String> lanes = new AdmissionLanes<>(AdmissionConfig.of(2, 16));

  private static Ticket<String> ticket(long deadlineNanos) {
    return new Ticket<>("m", "", Priority.STANDARD, deadlineNanos, "");
  }

  @Test
  void aQueryIsNeitherQueuedNorRejectedBecauseOfDocuments() {
    Ticket<String> first = ticket(600 * SECOND);
    lanes.offer(0, first, 64);
    for (int i = 0; i < 4; i++) {
      lanes.offer(0, ticket(600 * SECOND), 64);
    }
    lanes.onEnd(5 * SECOND, first, 5 * SECOND);
    Ticket<String> query = ticket(6 * SECOND);

    assertThat(lanes.offer(5 * SECOND, query, 1).run()).containsExactly(query);
    assertThat(lanes.offer(5 * SECOND, ticket(6 * SECOND), 64).refused()).hasSize(1);
    assertThat(lanes.load(5 * SECOND).inFlight()).isEqualTo(5);
    assertThat(lanes.load(5 * SECOND).queueNanos()).isGreaterThan(SECOND);
  }

  @Test
  void allLanesShareOneBoundOnTheQueue() {
    for (int i = 0; i < 100; i++) {
      lanes.offer(0, ticket(SECOND), 1L << (i % 12));
    }

    assertThat(lanes.waiting()).isBetween(1, 16);
  }

  @Test
  void documentsLeaveRoomInTheQueueForQueries() {
    for (int i = 0; i < 100; i++) {
      lanes.offer(0, ticket(SECOND), 2L << (i % 12));
    }

    for (int i = 0; i < 4; i++) {
      assertThat(lanes.offer(0, ticket(SECOND), 1).refused()).isEmpty();
    }
  }

  @Test
  void aJobOfDocumentsLeavesASlotAfterALiveQuery() {
    Ticket<String> query = ticket(SECOND);
    lanes.offer(0, query, 1);
    lanes.onEnd(1, query, 1);

    for (int i = 0; i < 3; i++) {
      lanes.offer(2, new Ticket<>("m", "", Priority.BATCH, SECOND, ""), 4);
    }

    assertThat(lanes.waiting()).isEqualTo(2);
    assertThat(lanes.load(2).inFlight()).isEqualTo(1);
  }

  @Test
  void waitingForABusyProcessorDoesNotLowerTheLimitBelowTheWorkers() {
    for (long now = 0; now < 10 * SECOND; now += SECOND / 20) {
      Ticket<String> query = ticket(now + SECOND);
      lanes.offer(now, query, 1);
      lanes.onEnd(now + SECOND / 20, query, SECOND / 200);
    }

    assertThat(lanes.load(10 * SECOND).limit()).isEqualTo(2);
  }

  @Test
  void waitingForPartsDoesNotLowerTheLimitOfQueries() {
    lanes.offer(0, ticket(600 * SECOND), 1_000);

    for (long now = 0; now < 10 * SECOND; now += SECOND / 20) {
      Ticket<String> query = ticket(now + SECOND);
      lanes.offer(now, query, 1);
      lanes.onEnd(now + SECOND / 20, query, SECOND / 200);
    }

    assertThat(lanes.load(10 * SECOND).limit()).isEqualTo(2);
  }
}
