// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LabelChangesTest {
  private final LabelChanges changes = new LabelChanges(2_000);

  private String report(String topic, long millis, String... labels) {
    Optional<LabelChanges.Change> change = changes.observe(topic, Set.of(labels), millis);
    change.ifPresent(one -> changes.reported(topic, one));
    return change.map(one -> "+" + one.appeared() + " -" + one.gone()).orElse("");
  }

  @Test
  void aLabelAppearsAtOnceAndIsGoneOnlyAfterAWhile() {
    assertThat(report("", 0)).isEqualTo("+[] -[]");
    assertThat(report("", 200, "person")).isEqualTo("+[person] -[]");
    assertThat(report("", 400)).isEmpty();
    assertThat(report("", 600, "person")).isEmpty();
    assertThat(report("", 2_400, "car")).isEqualTo("+[car] -[]");
    assertThat(report("", 2_600, "car")).isEqualTo("+[] -[person]");
    assertThat(report("", 60_000, "car")).isEmpty();
  }

  @Test
  void topicsAreFollowedSeparately() {
    assertThat(report("a", 0, "fault")).isEqualTo("+[fault] -[]");
    assertThat(report("b", 0, "fault")).isEqualTo("+[fault] -[]");
    assertThat(report("a", 1, "fault")).isEmpty();
  }

  @Test
  void aChangeThatFoundNoRoomComesAgain() {
    assertThat(changes.observe("", Set.of("person"), 0)).isPresent();
    assertThat(report("", 200, "person")).isEqualTo("+[person] -[]");
  }
}
