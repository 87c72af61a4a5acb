// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.storage.Retention.ModelState;
import io.rhizome.scheduler.storage.Retention.StoredVersion;
import io.rhizome.scheduler.storage.Retention.Use;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class RetentionTest {
  private final List<StoredVersion<String>> store = new ArrayList<>();

  private void stores(String model, Use use, long... versions) {
    for (long version : versions) {
      store.add(new StoredVersion<>(model + version, model, version, use));
    }
  }

  private static ModelState upTo(
      long newest, int keep, long current, Set<Long> named, Set<Long> elsewhere) {
    return new ModelState(
        keep,
        new TreeSet<>(LongStream.rangeClosed(1, newest).boxed().toList()),
        Set.of(current),
        named,
        elsewhere);
  }

  @Test
  void givesUpTheOldestFirstAndKeepsTheNewestOfEachModel() {
    stores("a", Use.PUSHED, 2, 3, 4, 5);
    stores("b", Use.STORED, 1, 3, 4);
    stores("unmanaged", Use.STORED, 1, 2, 3);

    assertThat(
            Retention.expendable(
                store,
                Map.of(
                    "a",
                    upTo(5, 2, 5, Set.of(), Set.of()),
                    "b",
                    upTo(6, 3, 6, Set.of(), Set.of()))))
        .containsExactly("b1", "a2", "b3", "a3");
  }

  @Test
  void keepsAPinnedVersionAndTheCurrentOne() {
    stores("a", Use.NEEDED, 1);
    stores("a", Use.PUSHED, 2, 3);

    assertThat(Retention.expendable(store, Map.of("a", upTo(9, 2, 3, Set.of(), Set.of()))))
        .containsExactly("a2");
  }

  @Test
  void givesUpANamedVersionOnlyIfItIsServedElsewhereAndNotHere() {
    stores("a", Use.STORED, 1, 2);
    stores("a", Use.PUSHED, 3);

    assertThat(
            Retention.expendable(
                store, Map.of("a", upTo(9, 2, 9, Set.of(1L, 2L, 3L), Set.of(2L, 3L)))))
        .containsExactly("a2");
  }
}
