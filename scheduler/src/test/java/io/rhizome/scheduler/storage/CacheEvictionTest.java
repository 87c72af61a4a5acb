// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.storage.CacheEviction.Idle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CacheEvictionTest {
  private static final long NOW = 1_000;

  private static Idle<String> idle(
      String name, long bytes, long loadNanos, double expected, long lastUse) {
    return new Idle<>(name, bytes, loadNanos, expected, lastUse);
  }

  private static Optional<List<String>> plan(long needed, long free, List<Idle<String>> idle) {
    return CacheEviction.plan(needed, free, idle, NOW);
  }

  /** Asserts which model is evicted if five bytes are missing. */
  private static void assertEvicts(String name, List<Idle<String>> idle) {
    assertThat(plan(10, 5, idle)).contains(List.of(name));
  }

  @Test
  void evictsNothingIfMemorySuffices() {
    assertThat(plan(10, 10, List.of(idle("a", 5, 1, 1, 0)))).contains(List.of());
  }

  @Test
  void evictsTheModelWithTheLowestDemand() {
    assertEvicts("forgotten", List.of(idle("asked", 5, 1, 9, 0), idle("forgotten", 5, 1, 0.1, 0)));
  }

  @Test
  void evictsTheModelThatReloadsFastest() {
    assertEvicts("quick", List.of(idle("slow", 5, 900, 1, 0), idle("quick", 5, 10, 1, 0)));
  }

  @Test
  void evictsTheModelWithTheLowestValuePerByte() {
    assertEvicts("large", List.of(idle("small", 5, 10, 1, 0), idle("large", 50, 10, 1, 0)));
  }

  @Test
  void breaksTiesByLeastRecentUse() {
    assertEvicts("old", List.of(idle("new", 5, 10, 1, 900), idle("old", 5, 10, 1, 100)));
  }

  @Test
  void evictsNoModelUnnecessarily() {
    assertThat(plan(100, 5, List.of(idle("a", 5, 10, 1, 0), idle("b", 50, 10, 1, 0)))).isEmpty();
    assertThat(plan(50, 0, List.of(idle("worthless", 1, 1, 0, 0), idle("large", 50, 10, 1, 0))))
        .contains(List.of("large"));
  }

  @Test
  void evictsASufficientAndMinimalSet() {
    Random random = new Random(3);
    for (int run = 0; run < 2_000; run++) {
      List<Idle<String>> idle = new ArrayList<>();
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
      Optional<List<String>> leaving = CacheEviction.plan(missing, 0, idle, NOW);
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
