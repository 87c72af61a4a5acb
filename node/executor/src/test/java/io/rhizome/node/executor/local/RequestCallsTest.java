// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestCallsTest {
  private static final TensorSpec PIXELS = TensorSpec.parse("pixels:FP32[-1,1,8,8]");

  @TempDir Path folder;

  /** A row of 64 pixels is estimated at 12 KiB, so 8,192 rows take 96 MiB. */
  @ParameterizedTest
  @CsvSource({"true, 8192, 682", "true, 4096, 4096", "false, 8192, 8192"})
  void splitsPlainTensorsOnlyIfTheyNeedMuchMemoryAndTheirRowsAreIndependent(
      boolean independent, long rows, long largestCall) throws Exception {
    Manifest.File file = new Manifest.File("model.pt", 1 << 20, Digest.sha256(new byte[0]));
    List<TensorSpec> specs = List.of(PIXELS);
    Manifest manifest =
        new Manifest("m", 1, "pytorch", List.of(file), specs, specs, new TreeMap<>());
    List<Long> calls = new CopyOnWriteArrayList<>();
    LoadedModel echo =
        inputs -> {
          calls.add(BatchRows.count(inputs));
          return inputs;
        };
    DeclaredSteps steps = DeclaredSteps.of(manifest, folder, new ImageMemory(0));
    ResidentModel model =
        new ResidentModel(manifest, steps, echo, false, Device.CPU, new WorkingMemory(n -> {}));
    model.setBatching(independent ? new Batching(8, true, "") : Batching.off(""));
    List<Tensor> inputs = List.of(Tensors.zeros(PIXELS, List.of(rows, 1L, 8L, 8L)));

    List<Tensor> outputs = model.calls(StopSignal.never()).runTensors(inputs);

    assertThat(outputs.get(0).shape()).isEqualTo(inputs.get(0).shape());
    assertThat(calls).contains(largestCall).allMatch(size -> size <= largestCall);
  }
}
