// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class BackoffTest {
  private final Backoff backoff = new Backoff(3, 25);

  @Test
  void doublesFromTheFirstPauseToTheLongest() {
    assertThat(LongStream.iterate(0, backoff::next).skip(1).limit(6))
        .containsExactly(3L, 6L, 12L, 24L, 25L, 25L);
    assertThat(IntStream.range(0, 6).mapToLong(backoff::after))
        .containsExactly(3L, 6L, 12L, 24L, 25L, 25L);
  }

  @Test
  void neverOverflows() {
    assertThat(new Backoff(1, Long.MAX_VALUE).after(Integer.MAX_VALUE)).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void theLongestPauseAlsoBoundsTheFirst() {
    assertThat(new Backoff(10, 4).next(0)).isEqualTo(4);
  }
}
