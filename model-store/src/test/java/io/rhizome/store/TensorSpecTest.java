// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class TensorSpecTest {
  @Test
  void aVariableDimensionAcceptsSizeZero() {
    TensorSpec boxes = TensorSpec.parse("boxes:FP32[-1,4]");
    assertThat(boxes.accepts(List.of(0L, 4L))).isTrue();
    assertThat(boxes.accepts(List.of(0L, 0L))).isFalse();
    assertThat(boxes.accepts(List.of(-1L, 4L))).isFalse();
  }

  @Test
  void aScalarHasNoDimensions() {
    TensorSpec loss = TensorSpec.parse("loss:FP32[]");
    assertThat(loss.shape()).isEmpty();
    assertThat(loss).hasToString("loss:FP32[]");
    assertThat(loss.accepts(List.of())).isTrue();
    assertThat(loss.accepts(List.of(1L))).isFalse();
  }

  @Test
  void dimensionsAreWholeNumbers() {
    assertThatThrownBy(() -> TensorSpec.parse("x:FP32[1,]"))
        .hasMessage("dimensions are whole numbers in 'x:FP32[1,]'");
  }
}
