// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.id;
import static io.rhizome.node.executor.ModelFixtures.manifest;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.store.Manifest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The trial of a model that needs at least 224 elements in a row. */
class WarmUpTest {
  private static final long MINUTE_NANOS = 60_000_000_000L;

  private final SteppedClocks clocks = new SteppedClocks();

  private void load(Runnable eachCall) throws Exception {
    Backend engine =
        new Backend() {
          @Override
          public String name() {
            return "wide";
          }

          @Override
          public LoadedModel load(Manifest manifest, Path directory, Device device) {
            return inputs -> {
              eachCall.run();
              if (inputs.get(0).shape().get(1) < 224) {
                throw new InferenceException(Code.MODEL_FAILED, "the input is too narrow");
              }
              return List.of(floats("y", List.of(1L), 0));
            };
          }
        };
    try (LocalExecutor executor = clocks.start(new ExecutorConfig(1, 1), engine)) {
      await(
          executor.load(
              id("wide"),
              manifest("wide", "", "x:FP32[1,-1]", "y:FP32[1]"),
              Path.of("."),
              Device.CPU));
    }
  }

  @Test
  void findsTheSizeThatTheModelNeedsOnABusyMachine() {
    assertThatCode(() -> load(() -> clocks.pass(MINUTE_NANOS))).doesNotThrowAnyException();
  }

  @Test
  void triesNoFurtherSizeOnceTheModelHasUsedUpTheBudget() {
    assertThatCode(() -> load(() -> clocks.compute(MINUTE_NANOS)))
        .hasMessageContaining("too narrow");
  }
}
