// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.models.Eviction.Idle;
import io.rhizome.store.Digest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class EvictionTest {
  private static final long NOW = 1_000;

  private static Digest id(String name) {
    return Digest.sha256(name.getBytes(StandardCharsets.UTF_8));
  }

  private static Idle idle(String name, long bytes, long loadNanos, double expected, long lastUse) {
    return new Idle(id(name), bytes, loadNanos, expected, lastUse);
  }

  private static Optional<List<Digest>> plan(long needed, long free, Idle... idle) {
    return Eviction.plan(needed, free, List.of(idle), NOW);
  }

  /** Asserts which model is evicted if five bytes are missing. */
  private static void assertEvicts(String name, Idle... idle) {
    assertThat(plan(10, 5, idle)).contains(List.of(id(name)));
  }

  @Test
  void evictsNothingIfMemorySuffices() {
    assertThat(plan(10, 10, idle("a", 5, 1, 1, 0))).contains(List.of());
  }

  @Test
  void evictsTheModelWithTheLowestDemand() {
    assertEvicts("forgotten", idle("asked", 5, 1, 9, 0), idle("forgotten", 5, 1, 0.1, 0));
  }

  @Test
  void evictsTheModelThatReloadsFastest() {
    assertEvicts("quick", idle("slow", 5, 900, 1, 0), idle("quick", 5, 10, 1, 0));
  }

  @Test
  void evictsTheModelWithTheLowestValuePerByte() {
    assertEvicts("large", idle("small", 5, 10, 1, 0), idle("large", 50, 10, 1, 0));
  }

  @Test
  void breaksTiesByLeastRecentUse() {
    assertEvicts("old", idle("new", 5, 10, 1, 900), idle("old", 5, 10, 1, 100));
  }

  @Test
  void nobodyLeavesInVain() {
    assertThat(plan(100, 5, idle("a", 5, 10, 1, 0), idle("b", 50, 10, 1, 0))).isEmpty();
    assertThat(plan(50, 0, idle("worthless", 1, 1, 0, 0), idle("large", 50, 10, 1, 0)))
        .contains(List.of(id("large")));
  }

  @Test
  void evictsASufficientAndMinimalSet() {
    Random random = new Random(3);
    for (int run = 0; run < 2_000; run++) {
      List<Idle> idle = new ArrayList<>();
      for (int i = random.nextInt(12); i > 0; i--) {
        idle.add(
            idle(
                "m" + i,
                1 + random.nextInt(50),
                random.nextInt(9),
                random.nextInt(3),
                random.nextInt(900)));
      }
      long missing = random.nextInt(200);
      Optional<List<Digest>> leaving = Eviction.plan(missing, 0, idle, NOW);
      long all = idle.stream().mapToLong(Idle::bytes).sum();
      assertThat(leaving.isPresent()).as("run %d", run).isEqualTo(all >= missing);
      if (leaving.isPresent()) {
        List<Long> freed =
            idle.stream().filter(m -> leaving.get().contains(m.id())).map(Idle::bytes).toList();
        long sum = freed.stream().mapToLong(Long::longValue).sum();
        assertThat(sum).as("run %d", run).isGreaterThanOrEqualTo(missing);
        assertThat(freed).as("run %d", run).allMatch(bytes -> sum - bytes < missing);
      }
    }
  }
}
