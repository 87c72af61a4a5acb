// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.MeshEvent;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventMergeTest {
  private static MeshEvent death(int second, String observer, long absence) {
    return MeshEvent.newBuilder()
        .setId(second)
        .setTimeMillis(second * 1_000L)
        .setKind("node-died")
        .setSubject("node-3")
        .setObserver(observer)
        .setAbsence(absence)
        .build();
  }

  private static List<Long> listedSeconds(MeshEvent... records) {
    return EventMerge.distinct(List.of(records)).stream()
        .map(event -> event.getTimeMillis() / 1_000)
        .toList();
  }

  @Test
  void twoAbsencesAreTwoEventsWhoeverSawThem() {
    assertThat(listedSeconds(death(63, "one", 5), death(182, "two", 9))).containsExactly(63L, 182L);
  }

  @Test
  void lateRecordsJoinTheEventsOfTheirOwnAbsences() {
    assertThat(
            listedSeconds(
                death(10, "near", 5),
                death(50, "near", 6),
                death(100, "far", 5),
                death(140, "far", 6)))
        .containsExactly(10L, 50L);
  }

  @Test
  void aRecordWithoutAnAbsenceJoinsAnyOther() {
    assertThat(listedSeconds(death(10, "old", 0), death(12, "new", 5))).containsExactly(10L);
    assertThat(listedSeconds(death(10, "new", 5), death(12, "old", 0))).containsExactly(10L);
  }

  @Test
  void aRecordWithoutAnAbsenceDoesNotJoinTwoAbsences() {
    assertThat(listedSeconds(death(10, "old", 0), death(12, "one", 5), death(100, "two", 6)))
        .containsExactly(10L, 100L);
  }

  @Test
  void theAnswerOfARegionKeepsTheAbsenceForTheReadersMerge() {
    List<MeshEvent> region = EventMerge.distinct(List.of(death(10, "old", 0), death(12, "one", 5)));

    assertThat(listedSeconds(region.get(0), death(100, "two", 6))).containsExactly(10L, 100L);
  }

  @Test
  void recordsWithoutAnAbsenceAreToldApartByTheirObserverOrTheirTime() {
    assertThat(listedSeconds(death(10, "one", 0), death(50, "one", 0), death(170, "two", 0)))
        .containsExactly(10L, 50L, 170L);
  }
}
