// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.gpu;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.PortPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** A real vLLM, on the CPU, behaves as the node and the mock engine expect. */
final class RealVllmIT {
  private static final String CHAT =
      """
      {"model": "smol", "temperature": 0, "max_tokens": %d,
       "messages": [{"role": "user", "content": "What is the capital of France?"}%s]%s}
      """;
  private static final int TOKENS = 6;
  private static final int TOKENS_BEFORE_BREAK = 2;

  @Test
  void aNodeAnswersLikeVllmWhichCanContinueAnAnswer() throws Exception {
    Path python = OneNode.required("RHIZOME_VLLM", "bin/python", ".ci/install-vllm");
    Path model = OneNode.required("RHIZOME_REAL_ENGINES", "smol", ".ci/install-engines");
    try (OneNode one = OneNode.create()) {
      String port = Integer.toString(PortPlan.freeTcpPort());
      String engine = "http://127.0.0.1:" + port;
      Path log = one.mesh().directory().resolve("vllm.log");
      Process vllm = start(python, model, port, log);
      try {
        one.mesh().startAll();
        awaitHealthy(vllm, engine, log);
        one.run("engine", "add", engine);
        assertThat(one.run("engine", "ls")).containsIgnoringCase("vllm").contains("smol");
        compare(engine, one.url());
      } finally {
        List<ProcessHandle> workers = vllm.descendants().toList();
        vllm.destroyForcibly().onExit().join();
        workers.forEach(ProcessHandle::destroyForcibly);
      }
    }
  }

  private static void compare(String engine, String node) throws Exception {
    JsonNode direct = chat(engine, CHAT.formatted(TOKENS, "", ""));
    JsonNode passed = chat(node, CHAT.formatted(TOKENS, "", ""));
    assertThat(text(passed)).isEqualTo(text(direct)).isNotBlank();
    assertThat(passed.get("usage")).isEqualTo(direct.get("usage"));

    String streamed = CHAT.formatted(TOKENS, "", ", \"stream\": true");
    assertThat(OneNode.send(node + "/v1/chat/completions", streamed).body())
        .contains("\"finish_reason\":\"length\"", "data: [DONE]");

    String ollama =
        CHAT.formatted(
            TOKENS,
            "",
            ", \"stream\": false, \"options\": {\"temperature\": 0, \"num_predict\": "
                + TOKENS
                + "}");
    assertThat(
            OneNode.json(OneNode.send(node + "/api/chat", ollama)).at("/message/content").asText())
        .isEqualTo(text(direct));

    // A node continues a broken stream with these two fields.
    String begun = text(chat(node, CHAT.formatted(TOKENS_BEFORE_BREAK, "", "")));
    String rest =
        CHAT.formatted(
            TOKENS - TOKENS_BEFORE_BREAK,
            ", {\"role\": \"assistant\", \"content\": \"" + begun + "\"}",
            ", \"continue_final_message\": true, \"add_generation_prompt\": false");
    assertThat(begun + text(chat(node, rest))).isEqualTo(text(direct));
  }

  private static JsonNode chat(String url, String request) throws Exception {
    return OneNode.json(OneNode.send(url + "/v1/chat/completions", request));
  }

  private static String text(JsonNode answer) {
    return answer.at("/choices/0/message/content").asText();
  }

  private static Process start(Path python, Path model, String port, Path log) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
                python.resolveSibling("vllm").toString(),
                "serve",
                model.toString(),
                "--served-model-name=smol",
                "--host=127.0.0.1",
                "--port=" + port,
                "--enforce-eager",
                "--dtype=float32",
                "--max-model-len=256",
                "--max-num-batched-tokens=256",
                "--max-num-seqs=2")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "HOME", log.resolveSibling("").toString(),
                "HF_HUB_OFFLINE", "1",
                "VLLM_NO_USAGE_STATS", "1",
                "VLLM_HOST_IP", "127.0.0.1",
                "GLOO_SOCKET_IFNAME", "lo",
                "VLLM_CPU_KVCACHE_SPACE", "1",
                "VLLM_CPU_OMP_THREADS_BIND", "nobind",
                "OMP_NUM_THREADS", "1"));
    return builder.start();
  }

  private static void awaitHealthy(Process vllm, String url, Path log) throws IOException {
    Awaitility.await()
        .atMost(OneNode.LIMIT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> !vllm.isAlive() || OneNode.send(url + "/health", "").statusCode() == 200);
    assertThat(vllm.isAlive()).as(Files.readString(log)).isTrue();
  }
}
