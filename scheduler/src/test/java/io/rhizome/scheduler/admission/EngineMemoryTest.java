// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class EngineMemoryTest {
  private static final long MINUTE = 60_000_000_000L;

  private final EngineMemory memory = new EngineMemory(0);

  private void load(long nowNanos, String model, Map<String, Long> after) {
    memory.onLoading(nowNanos, model, after.getOrDefault(model, 0L));
    memory.onUsed(nowNanos, model);
    memory.onLoaded(after);
  }

  @Test
  void learnsTheRoomFromALoadThatPushedAModelOut() {
    load(0, "a", Map.of("a", 4L));
    assertThat(memory.displacedBy(0, 5, 0)).isEmpty();
    load(0, "b", Map.of("b", 5L));
    assertThat(memory.displacedBy(0, 4, 0)).containsExactly("b");
    assertThat(memory.displacedBy(0, 3, 0)).isEmpty();
    assertThat(memory.displacedBy(3 * MINUTE, 4, 0)).isEmpty();
    load(0, "a", Map.of("a", 4L, "b", 5L));
    assertThat(memory.overflowBytes()).isZero();
  }

  @Test
  void learnsNothingFromAModelThatExpired() {
    load(0, "a", Map.of("a", 4L));
    load(5 * MINUTE, "b", Map.of("b", 5L));
    assertThat(memory.overflowBytes()).isZero();
  }

  @Test
  void usesAKnownCapacityFromTheStart() {
    load(0, "a", Map.of("a", 4L));
    assertThat(memory.displacedBy(0, 5, 8)).containsExactly("a");
    assertThat(memory.displacedBy(0, 4, 8)).isEmpty();
  }
}
