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
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * ONNX Runtime's real CUDA provider runs in a node, on stubs of CUDA that skip all arithmetic and
 * lack cuDNN. This tests the choice of a device, its memory, and errors.
 */
final class CudaStubIT {
  private static final String NVIDIA_SMI =
      """
      #!/bin/sh
      echo 'GPU-0, 8192, 4096, 0, NVIDIA L4'
      echo 'GPU-1, 8192, 8000, 0, NVIDIA L4'
      """;

  @Test
  void aNodeChoosesTheFreerCardAndBlamesItsFaultsOnTheMachine() throws Exception {
    Path libraries =
        OneNode.required("RHIZOME_CUDA_STUB", "cuda-12.8", ".ci/cuda-stub/build")
            .resolveSibling("");
    try (OneNode one = OneNode.create()) {
      LocalMesh mesh = one.mesh();
      NodeProcess node = mesh.node(1);
      Path state = Files.createDirectory(mesh.directory().resolve("cuda"));
      Path program = Files.writeString(state.resolve("nvidia-smi"), NVIDIA_SMI);
      assertThat(program.toFile().setExecutable(true)).isTrue();
      node.setEnvironment("PATH", state + ":" + System.getenv("PATH"));
      node.setEnvironment("CUDA_STUB_STATE", state.toString());
      mesh.startAll("--set", "executor.gpuLibraries=" + libraries);

      Path linear =
          mesh.checkout().root().resolve("node/executor/src/test/resources/models/external.onnx");
      one.run("model", "push", linear.toString(), "--name=linear", "--param=batching=false");
      one.assertRunsOn("linear", "gpu:1");
      assertThat(infer(one).statusCode()).isEqualTo(200);
      assertThat(state.resolve("used.1")).content().matches("[1-9]\\d*\n");
      one.run("model", "unload", "linear");
      assertThat(state.resolve("used.1")).hasContent("0");

      reportsThatAConvolutionLacksCudnn(one);

      one.run("model", "load", "linear");
      Files.createFile(state.resolve("lost"));
      assertThat(infer(one).body()).contains("illegal memory access");
      assertThat(node.awaitExit(OneNode.LIMIT)).isEqualTo(1);
    }
  }

  private static HttpResponse<String> infer(OneNode one) throws Exception {
    String request =
        """
        {"inputs": [{"name": "x", "datatype": "FP32", "shape": [1, 512], "data": %s}]}
        """;
    return OneNode.send(
        one.url() + "/v2/models/linear/infer", request.formatted(Collections.nCopies(512, 1)));
  }

  private static void reportsThatAConvolutionLacksCudnn(OneNode one) throws Exception {
    LocalMesh mesh = one.mesh();
    mesh.pushDigits(1, mesh.checkout().smallDigitsModel().resolveSibling("digits.onnx"), "digits");
    one.assertRunsOn("digits", "cpu");
    Awaitility.await()
        .atMost(OneNode.LIMIT)
        .untilAsserted(
            () ->
                assertThat(mesh.tryToOperate(1, "status").out())
                    .contains("model digits runs on the CPU: it failed on gpu:", "cuDNN"));

    one.run("model", "unload", "digits");
    Command chosen = mesh.tryToOperate(1, "model", "load", "digits", "--device=gpu:0");
    assertThat(chosen.err())
        .contains("fails on gpu:0", "cuDNN", "rhizome gpu check")
        .doesNotContain("--input");
  }
}
