// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.ModelFixtures;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.EchoBackend;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.GpuDrivers;
import io.rhizome.node.executor.devices.GpuMonitor;
import io.rhizome.node.executor.devices.GpuRoom;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests placement on a GPU reported by a fake nvidia-smi script. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
class GpuModelsTest {
  private static final Device GPU = new Device(0);
  private static final Digest MODEL = id("m");

  @TempDir Path directory;
  private LocalExecutor executor;
  private volatile @Nullable String error;

  /** Takes 100 MiB of the GPU for each model. */
  private final class CudaEngine implements Backend {
    @Override
    public String name() {
      return "cuda";
    }

    @Override
    public GpuUse gpuUse() {
      return GpuUse.ONE_GPU;
    }

    @Override
    public String gpuObstacle(Gpu gpu) {
      return "";
    }

    @Override
    public LoadedModel load(Manifest manifest, Path files, Device device) {
      assertThat(device).isEqualTo(GPU);
      use(1_100);
      return inputs -> {
        if (error != null) {
          throw new InferenceException(Code.MODEL_FAILED, "failed", new RuntimeException(error));
        }
        return List.of(floats("y", List.of(1L), 1));
      };
    }
  }

  @BeforeEach
  void start() throws IOException {
    Path program = directory.resolve("nvidia-smi");
    Files.writeString(program, "#!/bin/sh\ncat '" + directory.resolve("gpus") + "'\n");
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    use(1_000);
    executor =
        new LocalExecutor(
            new ExecutorConfig(1, 1),
            List.of(new CudaEngine(), new EchoBackend()),
            GpuMonitor.start(
                new GpuMonitor.Sources(
                    GpuDrivers.of(Map.of("PATH", directory.toString())).subList(0, 1),
                    List.of(),
                    false,
                    () -> 8L << 30,
                    () -> 6L << 30)),
            ExecutorClocks.SYSTEM,
            Runnable::run);
  }

  @AfterEach
  void close() {
    executor.close();
  }

  /** Sets the used memory of the 8 GiB GPU. */
  private void use(int mib) {
    try {
      Files.writeString(
          directory.resolve("gpus"), "GPU-1, 8192, " + (8_192 - mib) + ", 7, NVIDIA L4\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Manifest model(String engine, long mib) {
    return new Manifest(
        "m",
        1,
        engine,
        List.of(new Manifest.File("weights", mib << 20, id("weights"))),
        ModelFixtures.manifest(engine, "", "x:FP32[1]", "y:FP32[1]").inputs(),
        ModelFixtures.manifest(engine, "", "x:FP32[1]", "y:FP32[1]").outputs(),
        new TreeMap<>());
  }

  @Test
  void usesTheGpuByDefault() throws Exception {
    Manifest model = model("cuda", 10);

    assertThat(executor.place(MODEL, model, DeviceChoice.AUTO, GpuRoom.AS_IS).device())
        .isEqualTo(GPU);
    assertThat(executor.place(MODEL, model, DeviceChoice.parse("cpu"), GpuRoom.AS_IS).device())
        .isEqualTo(Device.CPU);
  }

  @Test
  void usesAJetsonsGpuWithMainMemory() throws Exception {
    Files.writeString(
        directory.resolve("gpus"), "1f2e3d4c-0000, [N/A], [N/A], [N/A], Orin (nvgpu)\n");
    Manifest model = model("cuda", 10);

    assertThat(executor.place(MODEL, model, DeviceChoice.AUTO, GpuRoom.AS_IS).device())
        .isEqualTo(GPU);
    assertThat(executor.gpus().get(0).sharesMemory()).isTrue();
    assertThat(executor.freeGpuBytes()).isEqualTo(6L << 30);
  }

  @Test
  void namesADriverThatFails() throws Exception {
    Files.delete(directory.resolve("gpus"));

    var placement = executor.place(MODEL, model("cuda", 10), DeviceChoice.AUTO, GpuRoom.AS_IS);

    assertThat(placement.device()).isEqualTo(Device.CPU);
    assertThat(placement.shortfall()).isEqualTo(DeviceChoice.Shortfall.FAILED);
    assertThat(placement.reason()).contains("nvidia-smi fails");
  }

  @Test
  void chargesAModelsMemoryToItsGpu() throws Exception {
    Manifest model = model("cuda", 50);
    long free = executor.freeMemory(GPU);

    await(executor.load(MODEL, model, directory, GPU));

    assertThat(executor.device(MODEL)).isEqualTo(GPU);
    assertThat(executor.neededMemory(MODEL, model, GPU)).isEqualTo(100L << 20);
    assertThat(executor.freeMemory(GPU)).isEqualTo(free - (100L << 20));
  }

  @Test
  void refusesAModelThatTheGpuHasNoRoomFor() {
    assertThatThrownBy(() -> await(executor.load(MODEL, model("cuda", 7_000), directory, GPU)))
        .hasMessageContaining("takes about 7700 MiB of memory, but gpu:0 has 6168 MiB left")
        .extracting(e -> ((InferenceException) e).code())
        .isEqualTo(Code.OUT_OF_MEMORY);
  }

  /** The messages are those of PyTorch 2.7 and of ONNX Runtime's CUDA provider. */
  @ParameterizedTest
  @CsvSource({
    "true, CUDA error: device-side assert triggered",
    "true, CUDA failure 700: an illegal memory access was encountered ; GPU=0",
    "true, CUDA error cudaErrorLaunchFailure:unspecified launch failure",
    "false, CUDA out of memory. Tried to allocate 20.00 MiB",
    "false, index out of range in self"
  })
  void reportsAnErrorAfterWhichTheGpuStaysUnusable(boolean lost, String message) throws Exception {
    await(executor.load(MODEL, model("cuda", 50), directory, GPU));
    error = message;

    var answer =
        ModelFixtures.infer(executor, ModelFixtures.request(MODEL, floats("x", List.of(1L), 1)));

    assertThat(answer.failure().code()).isEqualTo(Code.MODEL_FAILED);
    assertThat(executor.gpuLoss().toCompletableFuture().isDone()).isEqualTo(lost);
  }

  @Test
  void refusesAGpuToAnEngineThatUsesNone() {
    assertThatThrownBy(() ->
            executor.place(MODEL, model("echo", 1), DeviceChoice.parse("gpu:0"), GpuRoom.AS_IS))
        .hasMessage("model 'm' cannot run on gpu:0: the engine 'echo' runs on the CPU only")
        .extracting(e -> ((InferenceException) e).code())
        .isEqualTo(Code.LOCAL_FAULT);
  }
}
