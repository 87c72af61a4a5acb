// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.Gpu;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GgufBackendTest {
  private static final String DEVICES =
      """
      ggml_cuda_init: found 2 CUDA devices:
      Available devices:
        CUDA0: NVIDIA GeForce RTX 4090 (24080 MiB, 23000 MiB free)
        CUDA1: NVIDIA GeForce RTX 3060 (12037 MiB, 11000 MiB free)
        Vulkan0: AMD Radeon Graphics (RADV RAPHAEL_MENDOCINO) (16384 MiB, 16000 MiB free)
        Vulkan1: Intel(R) Arc(tm) A770 Graphics (DG2) (16288 MiB, 16000 MiB free)
        Vulkan2: llvmpipe (LLVM 15.0.6, 256 bits) (24000 MiB, 24000 MiB free)
        MTL0: Apple M2 Pro (21845 MiB, 21844 MiB free)
        BLAS: Accelerate (0 MiB, 0 MiB free)
      """;
  private static final List<Gpu> GPUS = LlamaProgram.parse(DEVICES, null);

  @Test
  void readsTheDevicesOfEachKindOfBuild() {
    assertThat(GPUS.stream().map(gpu -> gpu.vendor() + " " + gpu.kind()))
        .containsExactly(
            "NVIDIA DISCRETE",
            "NVIDIA DISCRETE",
            "AMD INTEGRATED",
            "INTEL DISCRETE",
            "OTHER SOFTWARE",
            "APPLE INTEGRATED");
    assertThat(GPUS.get(0).freeBytes()).isEqualTo(23_000L << 20);
    assertThat(LlamaProgram.parse(DEVICES, "CUDA1,MTL0")).containsExactly(GPUS.get(1), GPUS.get(5));
    assertThat(LlamaProgram.parse(DEVICES, "none")).isEmpty();
  }

  @Test
  void namesTheDevicesAsLlamaCppDoes() throws Exception {
    GgufOptions options = GgufOptions.of(Map.of());

    assertThat(GgufBackend.arguments(options, new Device(List.of(0, 3), true), GPUS, Map.of()))
        .containsSequence("--device", "CUDA0,Vulkan1");
    assertThat(GgufBackend.arguments(options, Device.CPU, GPUS, Map.of()))
        .containsSequence("--device", "none");
  }

  @Test
  void leavesTheDeviceToLlamaCppIfItsVariableNamesAnUnlistedOne() throws Exception {
    GgufOptions options = GgufOptions.of(Map.of());
    Map<String, String> environment = Map.of("LLAMA_ARG_DEVICE", "RPC0");

    assertThat(GgufBackend.arguments(options, Device.CPU, List.of(), environment))
        .doesNotContain("--device");
  }

  @Test
  void givesEachParallelRequestTheWholeContext() throws Exception {
    GgufOptions options =
        GgufOptions.of(Map.of("context", "1024", "parallel", "3", "threads", "5"));

    assertThat(String.join(" ", GgufBackend.arguments(options, new Device(1), GPUS, Map.of())))
        .contains("--ctx-size 3072", "--parallel 3", "--threads 5", "--device CUDA1");
  }

  @Test
  void startsARerankerAsOne() throws Exception {
    GgufOptions options = GgufOptions.of(GgufOptions.defaults(512, 0, 4, 0, 0));

    assertThat(String.join(" ", GgufBackend.arguments(options, new Device(1), GPUS, Map.of())))
        .contains("--reranking", "--ubatch-size 512");
  }

  @Test
  void rejectsUnknownAndInvalidParameters() {
    assertThatThrownBy(() -> GgufOptions.validate(Map.of("ctx", "1")))
        .hasMessageContainingAll("'ctx'", "context");
    assertThatThrownBy(() -> GgufOptions.validate(Map.of("context", "8k")))
        .hasMessageContainingAll("'context'", "whole number", "'8k'");
  }

  @Test
  void isUnavailableWithoutTheProgram(@TempDir Path empty) {
    assertThat(
            new GgufBackend(
                    new LlamaProgram(empty.resolve("llama-server"), null, Map.of()), List::of)
                .isAvailable())
        .isFalse();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void reportsTheErrorOfAServerThatDoesNotStart() {
    List<String> command =
        List.of("sh", "-c", "echo loading; echo error: bad tensor; echo bye; exit 3");

    assertThatThrownBy(() -> LlamaSupervisor.start("m", command, 1, 1))
        .hasMessageContaining("status 3: error: bad tensor");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void doesNotBlameAnEarlierErrorForAKill() {
    List<String> command = List.of("sh", "-c", "echo error: earlier; kill -9 $$");

    assertThatThrownBy(() -> LlamaSupervisor.start("m", command, 1, 1))
        .hasMessageContaining("was killed")
        .hasMessageNotContaining("earlier");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void triesAnotherPortIfTheFirstWasTaken(@TempDir Path directory) {
    String script =
        "mkdir \"$0/tried\" 2>/dev/null && echo \"couldn't bind\" || echo second start; exit 1";
    List<String> command = List.of("sh", "-c", script, directory.toString());

    assertThatThrownBy(() -> LlamaSupervisor.start("m", command, 1, 1))
        .hasMessageContaining("second start");
  }

  /** The messages are those of llama.cpp's build 9222, and of the system. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          UNLOADABLE    |   1 | error loading model: missing tensor 'output_norm.weight'
          UNLOADABLE    | 134 | GGML_ASSERT(n_head > 0) failed
          OUT_OF_MEMORY | 137 | loading model
          OUT_OF_MEMORY |   1 | error loading model: unable to allocate CUDA0 buffer
          OUT_OF_MEMORY | 134 | what():  std::bad_alloc
          LOCAL_FAULT   |   1 | error loading model: unknown model architecture: 'next'
          LOCAL_FAULT   |   1 | couldn't bind HTTP server socket, hostname: 127.0.0.1, port: 1
          LOCAL_FAULT   |   1 | error: invalid argument: --cache-ram
          LOCAL_FAULT   | 127 | error while loading shared libraries: libllama.so.0
          LOCAL_FAULT   | 134 | what():  vk::Queue::submit: ErrorDeviceLost
          OUT_OF_MEMORY | 134 | what():  vk::Device::allocateMemory: ErrorOutOfDeviceMemory
          LOCAL_FAULT   | 132 | Illegal instruction
          """)
  void blamesTheFileOnlyIfOtherNodesWouldFailToo(Code code, int status, String output) {
    assertThat(LlamaFailure.ofExit(status, output).toException().code()).isEqualTo(code);
  }

  @Test
  void turnsOffFileMappingInAWayThatOldAndNewBuildsAccept() throws Exception {
    Map<String, String> environment = new HashMap<>();
    LlamaEnvironment.prepare(environment, "k");

    assertThat(GgufBackend.arguments(GgufOptions.of(Map.of()), Device.CPU, GPUS, Map.of()))
        .doesNotContain("--no-mmap", "--load-mode");
    assertThat(environment)
        .containsEntry("LLAMA_ARG_NO_MMAP", "1")
        .containsEntry("LLAMA_ARG_LOAD_MODE", "none");
  }

  @Test
  void withholdsTheNodesSecretsFromTheServer() {
    List<String> secrets =
        List.of("HF_TOKEN", "OPENAI_API_KEY", "OTEL_EXPORTER_OTLP_HEADERS", "https_proxy");
    List<String> needed = List.of("PATH", "CUDA_VISIBLE_DEVICES", "LLAMA_ARG_IMAGE_MAX_TOKENS");
    Map<String, String> environment = new HashMap<>();
    Stream.concat(secrets.stream(), needed.stream()).forEach(name -> environment.put(name, "x"));

    LlamaEnvironment.prepare(environment, "k");

    assertThat(environment.keySet()).containsAll(needed).doesNotContainAnyElementsOf(secrets);
    assertThat(environment).containsEntry("LLAMA_API_KEY", "k");
  }

  @Test
  void doublesTheRestartDelayUntilAServerStaysHealthy() {
    RestartBackoff backoff = new RestartBackoff();

    assertThat(Stream.generate(() -> backoff.nextDelayMillis(0)).limit(10))
        .startsWith(250L, 500L, 1_000L)
        .endsWith(60_000L, 60_000L);
    assertThat(backoff.nextDelayMillis(TimeUnit.MINUTES.toNanos(1))).isEqualTo(250);
  }
}
