// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.pipelines.InputWindow.Offer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class InputWindowTest {
  @Test
  void aCameraRunsItsNewestFrameNext() {
    InputWindow<Integer> window = new InputWindow<>(1, true);
    window.offer(1);
    assertThat(window.start()).contains(1);

    assertThat(Stream.of(2, 3, 4).map(window::offer))
        .containsExactly(Offer.TAKEN, Offer.REPLACED, Offer.REPLACED);
    assertThat(window.start()).isEmpty();
    window.removeOldest();
    assertThat(window.start()).contains(4);
  }

  @Test
  void messagesWaitAndLeaveInOrder() {
    InputWindow<Integer> window = new InputWindow<>(2, false);
    for (int message = 1; message <= 3; message++) {
      assertThat(window.offer(message)).isEqualTo(Offer.TAKEN);
      assertThat(window.start().isPresent()).isEqualTo(message <= 2);
    }

    assertThat(window.offer(4)).isEqualTo(Offer.REFUSED);
    assertThat(window.oldest()).contains(1);
    window.removeOldest();
    assertThat(window.start()).contains(3);
    assertThat(window.running()).containsExactly(2, 3);
  }
}
