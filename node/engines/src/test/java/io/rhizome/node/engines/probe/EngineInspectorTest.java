// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class EngineInspectorTest {
  private final Map<String, EnginePage> pages = new HashMap<>();

  private final EngineInspector.Pages server =
      new EngineInspector.Pages() {
        @Override
        public CompletableFuture<EnginePage> get(String path) {
          return CompletableFuture.completedFuture(
              pages.getOrDefault(path, EnginePage.answered(404, "not found")));
        }

        @Override
        public CompletableFuture<EnginePage> post(String path, String json) {
          return get(path + " " + json);
        }
      };

  private final EngineInspector inspector = new EngineInspector(server, List.of());

  private EngineReport inspect() {
    return inspector.inspect(false).join();
  }

  private void page(String path, String body) {
    pages.put(path, EnginePage.answered(200, body));
  }

  @Test
  void detectsOllamaAndItsLoadedModels() {
    page(
        "/v1/models",
        """
        {"object":"list","data":[{"id":"llama3.2:3b","object":"model","owned_by":"library"},
          {"id":"qwen3:8b","object":"model","owned_by":"library"}]}
        """);
    page(
        "/api/ps",
        """
        {"models":[{"name":"llama3.2:3b","model":"llama3.2:3b","context_length":4096}]}
        """);

    page("/api/show {\"model\":\"llama3.2:3b\"}", "{\"capabilities\":[\"completion\",\"tools\"]}");

    EngineReport report = inspect();

    assertThat(report.kind()).isEqualTo(EngineKind.OLLAMA);
    assertThat(report.models())
        .containsExactly(
            new EngineModel("llama3.2:3b", true, 4096, false, true, 0),
            new EngineModel("qwen3:8b", false, 0, true, true, 0));
  }

  private List<String> weights() {
    return inspect().models().stream().map(EngineModel::weights).toList();
  }

  /** The fields follow {@code api/types.go} of Ollama 0.24. */
  @Test
  void readsTheDigestsOfOllamaAndWhichModelsItForwards() {
    page("/v1/models", "{\"data\":[{\"id\":\"here\",\"created\":7},{\"id\":\"far\"}]}");
    page("/api/ps", "{\"models\":[]}");
    pages.put("/api/tags", new EnginePage(EngineState.SILENT, 0, "it does not answer"));
    assertThat(inspect().models()).describedAs("any of them may run in a cloud").isEmpty();

    page(
        "/api/tags",
        """
        {"models":[{"model":"here","digest":"%s"},{"model":"far","remote_host":"https://ollama.com:443"}]}
        """
            .formatted("0123456789abcdef".repeat(4)));

    assertThat(inspect().models())
        .extracting(EngineModel::origin)
        .containsExactly(
            new ModelOrigin(new Weights(Weights.Source.OLLAMA, "0123456789abcdef"), 7, ""),
            new ModelOrigin(null, 0, "https://ollama.com:443"));
  }

  @Test
  void tellsTheFilesOfLlamaCppApartByTheirSizesAndNotByItsSettings() {
    page(
        "/v1/models",
        """
        {"data":[{"id":"a","owned_by":"llamacpp","meta":{"size":9,"n_params":5,"n_ctx":256}},
          {"id":"b","meta":{"size":9,"n_params":5,"n_ctx":512}},
          {"id":"c","meta":{"size":8,"n_params":5}},{"id":"unloaded"}]}
        """);

    List<String> weights = weights();
    assertThat(weights.get(0))
        .startsWith("gguf:")
        .isEqualTo(weights.get(1))
        .isNotEqualTo(weights.get(2));
    assertThat(weights.get(3)).isEmpty();
  }

  @Test
  void namesTheWeightsOfVllmAndSglangByTheirRepository() {
    page(
        "/v1/models",
        """
        {"data":[{"id":"a","owned_by":"vllm","root":"Qwen/Qwen3-8B"},
          {"id":"b","root":"/home/me/.cache/huggingface/hub/models--Qwen--Qwen3-8B/snapshots/1f"},
          {"id":"c","root":"/models/qwen"}]}
        """);
    List<String> vllm = weights();
    assertThat(vllm.get(0)).startsWith("repository:").isEqualTo(vllm.get(1));
    assertThat(vllm.get(2)).startsWith("directory:");

    page("/v1/models", "{\"data\":[{\"id\":\"a\",\"owned_by\":\"sglang\",\"root\":\"a\"}]}");
    assertThat(weights()).containsExactly("");
    page("/get_model_info", "{\"model_path\":\"qwen/qwen3-8b\"}");
    assertThat(weights()).containsExactly(vllm.get(0));
  }

  @Test
  void takesASlowOllamaForNoOtherKind() {
    page("/v1/models", "{\"data\":[{\"id\":\"m\"}]}");
    page("/api/ps", "{\"models\":[]}");
    assertThat(inspect().kind()).isEqualTo(EngineKind.OLLAMA);

    pages.put("/api/ps", new EnginePage(EngineState.SILENT, 0, "it does not answer"));

    assertThat(inspect())
        .isEqualTo(EngineReport.notReady(EngineState.SILENT, "it does not answer"));
  }

  @Test
  void readsTheStartupSettingsOfLlamaCpp() {
    page("/v1/models", "{\"data\":[{\"id\":\"tiny.gguf\",\"owned_by\":\"llamacpp\"}]}");
    page(
        "/props",
        """
        {"default_generation_settings":{"n_ctx":8192},"total_slots":4,"modalities":{"vision":false}}
        """);

    assertThat(inspect().kind()).isEqualTo(EngineKind.LLAMA_CPP);
    assertThat(inspect().models())
        .containsExactly(new EngineModel("tiny.gguf", true, 8192, false, true, 4));
  }

  @Test
  void tellsLoadedModelsOfLlamaCppsRouterFromOthersAndHidesTheirCommandLines() {
    page(
        "/v1/models",
        """
        {"data":[{"id":"a","owned_by":"llamacpp","created":7,"status":{"value":"loaded","args":["x"]}},
          {"id":"b","owned_by":"llamacpp","status":{"value":"unloaded"}}]}
        """);

    assertThat(inspect().models()).extracting(EngineModel::loaded).containsExactly(true, false);
    assertThat(requireNonNull(inspect().details().get("a")).getListed())
        .isEqualTo("{\"created\":7}");
  }

  @Test
  void followsAnOllamaFromNoModelToOneThatIsCreatedAgain() {
    page("/v1/models", "{\"object\":\"list\",\"data\":null}");
    page("/api/ps", "{\"models\":[]}");
    assertThat(inspect()).isEqualTo(EngineReport.ready(EngineKind.OLLAMA, List.of()));

    for (String ability : List.of("completion", "tools")) {
      page("/v1/models", "{\"data\":[{\"id\":\"m\",\"created\":%d}]}".formatted(ability.length()));
      page("/api/show {\"model\":\"m\"}", "{\"capabilities\":[\"%s\"]}".formatted(ability));
      page("/api/tags", "{\"models\":[{\"model\":\"m\",\"digest\":\"%s\"}]}".formatted(ability));

      assertThat(inspect().models().get(0).tools()).isEqualTo(ability.equals("tools"));
      assertThat(requireNonNull(inspect().details().get("m")).getTag()).contains(ability);
    }
  }

  /** The list follows the source of SGLang 1.0.1. */
  @Test
  void selectsAnAdapterOfSglangTogetherWithItsBase() {
    page(
        "/v1/models",
        """
        {"data":[{"id":"base","owned_by":"sglang","parent":null},
          {"id":"sql","owned_by":"sglang","parent":"base"}]}
        """);

    assertThat(inspect().models())
        .extracting(EngineModel::requestName)
        .containsExactly("base", "base:sql");
  }

  /** The answers follow the source of vLLM 0.35.0. */
  @Test
  void findsThatVllmStandsStillAlthoughItListsItsModels() {
    page("/v1/models", "{\"data\":[{\"id\":\"m\",\"owned_by\":\"vllm\"}]}");
    assertThat(inspector.inspect(true).join().state()).isEqualTo(EngineState.READY);

    page("/is_sleeping", "{\"is_sleeping\":true}");
    assertThat(inspector.inspect(true).join()).isEqualTo(EngineReport.ASLEEP);

    pages.put("/health_generate", EnginePage.answered(503, "{\"reason\":\"sleeping\"}"));
    assertThat(inspector.inspect(true).join()).isEqualTo(EngineReport.ASLEEP);

    pages.put("/health_generate", new EnginePage(EngineState.SILENT, 0, "it does not answer"));
    assertThat(inspector.inspect(true).join().state()).isEqualTo(EngineState.SILENT);

    page("/health_generate", "");
    assertThat(inspector.inspect(true).join().state()).isEqualTo(EngineState.READY);
  }

  @Test
  void noticesThatLlamaCppWantsAKeyAlthoughItListsItsModels() {
    page("/v1/models", "{\"data\":[{\"id\":\"tiny.gguf\",\"owned_by\":\"llamacpp\"}]}");
    pages.put("/props", EnginePage.answered(401, "Invalid API Key"));

    assertThat(inspect().state()).isEqualTo(EngineState.LOCKED);
  }

  @Test
  void listsTheModelsOfLmStudioWithTheirLoadState() {
    page(
        "/v1/models",
        "{\"data\":[{\"id\":\"a\",\"owned_by\":\"organization_owner\"},{\"id\":\"b\"}]}");
    page(
        "/api/v0/models",
        """
        {"data":[{"id":"a","type":"vlm","state":"loaded","loaded_context_length":2048},
          {"id":"b","type":"llm","state":"not-loaded","max_context_length":32768}]}
        """);

    assertThat(inspect().models())
        .containsExactly(
            new EngineModel("a", true, 2048, true, true, 0),
            new EngineModel("b", false, 0, false, true, 0));
  }

  @Test
  void readsTheContextLengthOfVllm() {
    page("/v1/models", "{\"data\":[{\"id\":\"m\",\"owned_by\":\"vllm\",\"max_model_len\":512}]}");

    assertThat(inspect().models()).containsExactly(new EngineModel("m", true, 512, true, true, 0));
  }

  @Test
  void treatsAnyOtherServerWithAModelListAsOpenAiCompatible() {
    page("/v1/models", "{\"data\":[{\"id\":\"gpt\",\"owned_by\":\"us\"},{\"no\":\"id\"}]}");

    assertThat(inspect().kind()).isEqualTo(EngineKind.OPENAI);
    assertThat(inspect().models()).containsExactly(EngineModel.named("gpt"));
  }

  @Test
  void listsTheReadyModelsOfTriton() {
    page(
        "/v2/repository/index {\"ready\":true}",
        "[{\"name\":\"digits\",\"version\":\"1\",\"state\":\"READY\"},{\"name\":\"x\",\"state\":\"UNAVAILABLE\"}]");

    assertThat(inspect().kind()).isEqualTo(EngineKind.OPEN_INFERENCE);
    assertThat(inspect().models()).containsExactly(EngineModel.named("digits"));
  }

  @Test
  void hidesTheDecoupledModelsOfTriton() {
    page("/v2/repository/index {\"ready\":true}", "[{\"name\":\"digits\"},{\"name\":\"llm\"}]");
    page("/v2/models/llm/config", "{\"model_transaction_policy\":{\"decoupled\":true}}");

    assertThat(inspect().models()).containsExactly(EngineModel.named("digits"));
  }

  /** As KServe 0.21.0. */
  @Test
  void listsTheModelsOfKServe() {
    page("/v1/models", "{\"models\":[\"iris\"]}");
    page("/v2/models", "{\"models\":[\"iris\"]}");

    assertThat(inspect().kind()).isEqualTo(EngineKind.OPEN_INFERENCE);
    assertThat(inspect().models()).containsExactly(EngineModel.named("iris"));
  }

  @Test
  void reportsWhyAServerIsNotAReadyEngine() {
    assertThat(inspect().state()).isEqualTo(EngineState.UNSUPPORTED);

    page("/v1/models", "{\"data\":[{\"id\":\"a\",\"owned_by\":\"rhizome\"}]}");
    assertThat(inspect().problem()).startsWith("it is a node of Rhizome");

    page("/v1/models", "<html>");
    assertThat(inspect().state()).isEqualTo(EngineState.UNSUPPORTED);

    pages.put("/v1/models", EnginePage.answered(503, "loading model"));
    assertThat(inspect().state()).isEqualTo(EngineState.LOADING);

    pages.put("/v1/models", EnginePage.answered(401, "no"));
    assertThat(inspect().state()).isEqualTo(EngineState.LOCKED);
    assertThat(inspect().problem()).contains("--key-file");

    pages.put("/v1/models", new EnginePage(EngineState.SILENT, 0, "it does not answer"));
    assertThat(inspect())
        .isEqualTo(EngineReport.notReady(EngineState.SILENT, "it does not answer"));
  }

  @Test
  void takesTheGivenNamesForAServerWithoutAList() {
    EngineInspector named = new EngineInspector(server, List.of("whisper-1"));
    assertThat(inspect().problem()).contains("--name");
    assertThat(named.inspect(false).join().models())
        .map(EngineModel::ownName)
        .containsExactly("whisper-1");

    pages.put("/health", EnginePage.answered(503, ""));
    assertThat(named.inspect(false).join().state()).isEqualTo(EngineState.LOADING);
    page("/v2", "{}");
    assertThat(named.inspect(false).join().state()).isEqualTo(EngineState.UNSUPPORTED);
  }
}
