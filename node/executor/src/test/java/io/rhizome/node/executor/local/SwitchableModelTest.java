// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.floats;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.FakeGauge;
import io.rhizome.node.executor.Headroom;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelRuntime;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.store.TensorSpec;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the working memory of a call for which the reference is loaded again. */
class SwitchableModelTest {
  private static final long CALL_BYTES = 60 << 20;

  private final FakeGauge machine = new FakeGauge();
  private final List<String> reservations = new ArrayList<>();
  private final SwitchableModel model = new SwitchableModel(inputs -> inputs, this::reload);
  private long referenceMib;

  @BeforeEach
  void switchToARuntimeThatGivesNoNumbers() {
    new Headroom(machine).install();
    model.switchTo(
        _ -> {
          Headroom.current().release();
          return List.of(floats("y", List.of(1L), Float.NaN));
        },
        new ModelRuntime("second", ModelRuntime.BF16, ""),
        _ -> {});
  }

  @AfterEach
  void removeTheMemoryLimit() {
    new Headroom(null).install();
  }

  private LoadedModel reload() {
    reservations.add("load " + Headroom.current().reservedBytes());
    Headroom.current().announce(referenceMib << 20);
    machine.freeMib -= referenceMib;
    Headroom.current().release();
    return inputs -> {
      reservations.add("call " + Headroom.current().reservedBytes());
      return inputs;
    };
  }

  private List<Tensor> run(long tokens) throws InferenceException {
    Tensor ids = Tensors.zeros(TensorSpec.parse("ids:INT64[-1,-1]"), List.of(1L, tokens));
    return new WorkingMemory(_ -> {})
        .run(CALL_BYTES, 0, StopSignal.never(), () -> model.run(List.of(ids)));
  }

  @Test
  void aLongTextHoldsNoMemoryDuringTheLoadAndReservesItAgain() throws Exception {
    var _ = run(SwitchableModel.MAX_TOKENS + 1);

    assertThat(reservations).containsExactly("load 0", "call " + CALL_BYTES);
  }

  @Test
  void aRepeatedCallReservesItsMemoryAgain() throws Exception {
    var _ = run(3);

    assertThat(reservations).containsExactly("load 0", "call " + CALL_BYTES);
  }

  @Test
  void aCallIsRefusedIfTheReferenceHasTakenItsMemory() {
    referenceMib = 50;

    assertThatThrownBy(() -> run(SwitchableModel.MAX_TOKENS + 1))
        .hasMessageContaining("needs about 60 MiB more");
  }
}
