// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.gpu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * A node computes with the real GPU code on drivers that emulate a GPU, and answers as on the CPU.
 * A chosen device never falls back, and on a software adapter no ONNX operator does either.
 */
final class SoftwareGpuIT {
  private static final String ENGINES = "RHIZOME_REAL_ENGINES";
  private static final String INSTALLER = ".ci/install-engines";

  @Test
  void anOnnxModelRunsOnWebGpuAfterTheSetup() throws Exception {
    Path downloads = OneNode.required(ENGINES, "gpu-downloads", INSTALLER);
    // The WebGPU provider refuses Debian 12's lavapipe.
    Path driver =
        OneNode.required(Path.of("/usr/lib/chromium/vk_swiftshader_icd.json"), "Debian's chromium");
    try (OneNode one = OneNode.create()) {
      LocalMesh mesh = one.mesh();
      NodeProcess node = mesh.node(1);
      setUpWithPip(mesh, downloads);
      node.setEnvironment("VK_DRIVER_FILES", driver.toString());
      node.setEnvironment("ORT_WEBGPU_EP_ALLOW_SOFTWARE_ADAPTER", "1");
      mesh.startAll();

      mesh.pushDigits(
          1,
          mesh.checkout().digitsModel().resolveSibling("digits.onnx"),
          "digits",
          "--param=batching=false");
      one.assertRunsOn("digits", "cpu");
      JsonNode onCpu = OneNode.json(one.inferSeven("digits")).at("/outputs/0/data");
      one.moveTo("digits", "gpu:0");
      JsonNode onGpu = OneNode.json(one.inferSeven("digits")).at("/outputs/0/data");

      assertThat(onGpu).hasSize(10);
      for (int i = 0; i < onGpu.size(); i++) {
        assertThat(onGpu.get(i).asDouble()).isCloseTo(onCpu.get(i).asDouble(), within(1e-3));
      }
      assertThat(one.run("status")).contains("software adapter").doesNotContain("runs on the CPU");

      survivesAnIdOutOfRange(one);
    }
  }

  /** The provider does not refuse such an id. It must not read beyond the table. */
  private static void survivesAnIdOutOfRange(OneNode one) throws Exception {
    Path model =
        one.mesh().checkout().root().resolve("node/executor/src/test/resources/models/lookup.onnx");
    one.run("model", "push", model.toString());
    one.moveTo("lookup", "gpu:0");
    String request =
        """
        {"inputs": [{"name": "ids", "datatype": "INT32", "shape": [3], "data": [1, 50000000, 500000000]}]}
        """;

    JsonNode rows =
        OneNode.json(OneNode.send(one.url() + "/v2/models/lookup/infer", request))
            .at("/outputs/0/data");

    assertThat(rows).extracting(JsonNode::asInt).startsWith(20).isSubsetOf(0, 10, 20, 30);
  }

  @Test
  @EnabledIfSystemProperty(
      named = "rhizome.nightly",
      matches = "true",
      disabledReason = "the driver compiles shaders for about a minute: mvn -Pnightly verify")
  void aGgufModelRunsOnVulkan() throws Exception {
    Path program = OneNode.required(ENGINES, "llama/bin/llama-server", INSTALLER);
    Path driver =
        OneNode.required(
            Path.of("/usr/share/vulkan/icd.d/lvp_icd.x86_64.json"), "Debian's mesa-vulkan-drivers");
    try (OneNode one = OneNode.create()) {
      LocalMesh mesh = one.mesh();
      NodeProcess node = mesh.node(1);
      node.setEnvironment("VK_DRIVER_FILES", driver.toString());
      node.setEnvironment("GGML_VK_VISIBLE_DEVICES", "0");
      mesh.startAll("--set", "executor.llamaServer=" + program);
      Path model =
          mesh.checkout()
              .root()
              .resolve("node/executor/src/main/resources/io/rhizome/node/executor/trial/tiny.gguf");

      one.run("model", "push", model.toString(), "--name=tiny", "--param=threads=1");
      one.assertRunsOn("tiny", "cpu");
      String onCpu = complete(one);
      one.moveTo("tiny", "gpu:0");

      assertThat(complete(one)).isEqualTo(onCpu).matches("( ?[a-z]+){8}");
      assertThat(ProcessHandle.of(node.pid()).orElseThrow().descendants())
          .anyMatch(child -> child.info().commandLine().orElse("").contains("--device Vulkan0"));
    }
  }

  /** Runs the setup with its download, for which a folder stands in for the registry. */
  private static void setUpWithPip(LocalMesh mesh, Path wheels) throws Exception {
    List<String> words =
        List.of(
            "env",
            "PIP_NO_INDEX=1",
            "PIP_FIND_LINKS=" + wheels,
            mesh.checkout().launcher().toString(),
            "gpu",
            "setup",
            mesh.node(1).directory().toString(),
            "--for=any",
            "--formats=onnx",
            "--yes");
    Command setup = Command.run(mesh.directory(), OneNode.LIMIT, words);
    assertThat(setup.out()).as(setup.err()).contains("installed ONNX Runtime's WebGPU provider");
  }

  private static String complete(OneNode one) throws Exception {
    String request =
        """
        {"model": "tiny", "prompt": "Hi", "max_tokens": 8, "temperature": 0}
        """;
    return OneNode.json(OneNode.send(one.url() + "/v1/completions", request))
        .at("/choices/0/text")
        .asText();
  }
}
