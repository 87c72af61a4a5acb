// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.rhizome.node.jobs.site.Market.Sample;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the estimate of a dry run. An item's first byte is its run time in seconds. */
final class SampleItemsTest {
  private final SampleItems sample = new SampleItems();
  private int items;
  private long bytes;
  private double seconds;

  private void add(int count, int size, int runSeconds) {
    for (int i = 0; i < count; i++) {
      byte[] item = new byte[size];
      item[0] = (byte) runSeconds;
      sample.add(item);
      items++;
      bytes += size;
      seconds += runSeconds;
    }
  }

  @ParameterizedTest
  @CsvSource({
    "16, 140, 1, 200, 3000, 100",
    "200, 140, 1, 16, 3000, 100",
    "16, 3000, 100, 200, 140, 1",
    "500, 100, 1, 500, 100, 100",
    "500, 100, 5, 500, 300, 5",
    "1, 1, 5, 0, 1, 0"
  })
  void estimatesAJobOfTwoKindsOfItems(
      int count, int size, int time, int laterCount, int laterSize, int laterTime) {
    add(count, size, time);
    add(laterCount, laterSize, laterTime);

    List<Sample> runs =
        sample.draw().stream().map(item -> new Sample(item[0], item.length, 0)).toList();

    assertThat(items * Sample.ofMeanItem(runs, bytes / items).runSeconds())
        .isCloseTo(seconds, withinPercentage(25));
  }

  @Test
  void ignoresASlowFirstRun() {
    List<Sample> runs = List.of(new Sample(60, 10, 0), new Sample(1, 10, 0));

    assertThat(Sample.ofMeanItem(runs, 10).runSeconds()).isEqualTo(1);
  }

  @Test
  void keepsFewLargeItems() {
    add(10, 3 << 20, 1);

    assertThat(sample.draw().stream().distinct().count()).isBetween(1L, 2L);
  }
}
