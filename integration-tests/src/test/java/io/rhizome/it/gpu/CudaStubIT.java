// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.gpu;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The real CUDA builds of ONNX Runtime and PyTorch run in a node, on stubs of CUDA that skip all
 * arithmetic. This tests the choice of a device, its memory, and errors.
 */
final class CudaStubIT {
  private static final String NVIDIA_SMI =
      """
      #!/bin/sh
      echo 'GPU-0, 8192, 4096, 0, NVIDIA L4'
      echo 'GPU-1, 8192, 8000, 0, NVIDIA L4'
      """;

  @TempDir Path state;

  @Test
  void onnxRuntimeTakesTheFreerCardAndItsFaultsAreTheMachines() throws Exception {
    Path libraries = libraries();
    try (OneNode one = OneNode.create()) {
      start(one, libraries);
      push(one, "external.onnx");
      takesTheFreerCardAndGivesItBack(one, 512);
      reportsThatAConvolutionLacksCudnn(one);

      one.run("model", "load", "linear");
      one.run("rollout", "start", "linear");
      Files.createFile(state.resolve("full"));
      push(one, "external.onnx", "--version=2");
      awaitOutput(one, "version 2 fell back to the CPU on", "rollout", "status");
      Files.delete(state.resolve("full"));

      exitsOnceTheGpuIsLost(one, 512);
    }
  }

  @Test
  void pyTorchTakesTheFreerCardAndItsFaultsAreTheMachines() throws Exception {
    Path libraries = libraries();
    try (OneNode one = OneNode.create()) {
      start(one, libraries);
      push(one, "one.pt", "--input=x:FP32[1,2]", "--output=y:FP32[1,2]");
      takesTheFreerCardAndGivesItBack(one, 2);

      Files.createFile(state.resolve("full"));
      one.run("model", "load", "linear");
      awaitOutput(one, "linear runs on the CPU: it failed on gpu:.*out of memory", "status");
      assertThat(OneNode.json(infer(one, 2)).at("/outputs/0/data/0").asDouble()).isEqualTo(2);
      Files.delete(state.resolve("full"));

      one.moveTo("linear", "gpu:0");
      exitsOnceTheGpuIsLost(one, 2);
    }
  }

  private static Path libraries() {
    return OneNode.required("RHIZOME_CUDA_STUB", "cuda-12.8", ".ci/cuda-stub/build")
        .resolveSibling("");
  }

  private void start(OneNode one, Path libraries) throws Exception {
    NodeProcess node = one.mesh().node(1);
    Path program = Files.writeString(state.resolve("nvidia-smi"), NVIDIA_SMI);
    assertThat(program.toFile().setExecutable(true)).isTrue();
    node.setEnvironment("PATH", state + ":" + System.getenv("PATH"));
    node.setEnvironment("CUDA_STUB_STATE", state.toString());
    one.mesh().startAll("--set", "executor.gpuLibraries=" + libraries);
  }

  private static void push(OneNode one, String file, String... options) throws Exception {
    Path models = one.mesh().checkout().root().resolve("node/executor/src/test/resources/models");
    Stream<String> command =
        Stream.of(
            "model",
            "push",
            models.resolve(file).toString(),
            "--name=linear",
            "--param=batching=false");
    one.run(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  private void takesTheFreerCardAndGivesItBack(OneNode one, int width) throws Exception {
    one.assertRunsOn("linear", "gpu:1");
    assertThat(OneNode.json(infer(one, width)).at("/outputs/0/data")).isNotEmpty();
    assertThat(state.resolve("used.1")).content().matches("[1-9]\\d*\n");
    one.run("model", "unload", "linear");
    Awaitility.await()
        .atMost(OneNode.LIMIT)
        .untilAsserted(() -> assertThat(state.resolve("used.1")).hasContent("0"));
  }

  private static void reportsThatAConvolutionLacksCudnn(OneNode one) throws Exception {
    LocalMesh mesh = one.mesh();
    mesh.pushDigits(1, mesh.checkout().smallDigitsModel().resolveSibling("digits.onnx"), "digits");
    awaitOutput(one, "model digits runs on the CPU: it failed on gpu:.*cuDNN", "status");

    one.run("model", "unload", "digits");
    Command chosen = mesh.tryToOperate(1, "model", "load", "digits", "--device=gpu:0");
    assertThat(chosen.err())
        .contains("fails on gpu:0", "cuDNN", "rhizome gpu check")
        .doesNotContain("--input");
  }

  private void exitsOnceTheGpuIsLost(OneNode one, int width) throws Exception {
    Files.createFile(state.resolve("lost"));
    assertThat(infer(one, width).body()).contains("illegal memory access");
    assertThat(one.mesh().node(1).awaitExit(OneNode.LIMIT)).isEqualTo(1);
  }

  private static void awaitOutput(OneNode one, String pattern, String... command) {
    Awaitility.await()
        .atMost(OneNode.LIMIT)
        .untilAsserted(() ->
            assertThat(one.mesh().tryToOperate(1, command).out().replaceAll("\\s+", " "))
                .containsPattern(pattern));
  }

  private static HttpResponse<String> infer(OneNode one, int width) throws Exception {

    return OneNode.send(
        one.url() + "/v2/models/linear/versions/1/infer",
        """
        {"inputs": [{"name": "x", "datatype": "FP32", "shape": [1, %d], "data": %s}]}
        """
            .formatted(width, Collections.nCopies(width, 1)));
  }
}
