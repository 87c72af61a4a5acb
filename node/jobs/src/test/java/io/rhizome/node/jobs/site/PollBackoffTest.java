// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PollBackoffTest {
  @Test
  void pollsANewPartEachSecondAndAnOldOneTwiceAMinute() {
    PollBackoff<String> backoff = new PollBackoff<>();
    List<Integer> polls =
        IntStream.range(0, 1_200)
            .filter(second -> backoff.takeTurn("part", TimeUnit.SECONDS.toNanos(second)))
            .boxed()
            .toList();

    assertThat(polls).startsWith(0, 1, 2, 3, 4, 5, 7);
    assertThat(polls).filteredOn(second -> second >= 600).hasSize(20);
  }
}
