// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.base.config.EngineEntry;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.engines.probe.EngineState;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Engines behind Basic authentication, and at the host names of containers. */
class EngineLoginTest {
  private static final String HEADER = "Basic Y3JldzpodW50ZXJAMg==";

  @TempDir Path dir;

  @Test
  void aPasswordMayBeInTheUrlOrTheKeyAndIsNeverShown() throws Exception {
    try (EventLoops loops = NodeRuntime.system().eventLoops(1);
        ScriptedServer engine = new ScriptedServer(EngineLoginTest::listModels);
        EngineRegistry node = EngineAdapterTest.openRegistry(dir, loops)) {
      String url = engine.address().toString();
      String withLogin = url.replace("//", "//crew:hunter%402@");

      for (String key : List.of("Basic crew:hunter@2", HEADER)) {
        assertThat(node.attach(url, Map.of(), "", key, EngineScope.DEFAULT).state())
            .isEqualTo(EngineState.READY);
      }
      assertThat(node.attach(withLogin, Map.of(), "", "", EngineScope.DEFAULT).state())
          .isEqualTo(EngineState.READY);
      assertThat(node.list().toString()).contains(url).doesNotContain("hunter");
      for (String wrong : List.of("hunter", "hunter/2", "hunter 2", "hunter#")) {
        assertThatThrownBy(() ->
                node.attach(
                    url.replace("//", "//crew:" + wrong + "@"),
                    Map.of(),
                    "",
                    "",
                    EngineScope.DEFAULT))
            .isInstanceOf(EngineException.class)
            .hasMessageContaining("PASSWORD")
            .hasMessageNotContaining("hunter");
      }
      node.detach(withLogin);
      assertThat(node.list()).isEmpty();
    }
  }

  private static void listModels(OutputStream out, ScriptedServer server) throws IOException {
    String status = server.current().contains(HEADER) ? "200 OK" : "401 Unauthorized";
    ScriptedServer.write(out, ScriptedServer.answer(status, "{\"data\":[{\"id\":\"m\"}]}"));
  }

  @Test
  void aHostWithAnUnderscoreIsStoredWhereTheLastReleaseDoesNotLook() throws Exception {
    List<EngineSettings> engines =
        Stream.of("http://ollama:11434", "http://App_Ollama_1:11434/v1")
            .map(url -> EngineSettings.of(new EngineEntry(url, "", List.of(), List.of())))
            .toList();
    StateDirectory state = StateDirectory.open(dir);

    new EngineFile(state).write(new EngineFile.Content(engines, List.of(), false));

    assertThat(EngineFile.urlsIn(state))
        .containsExactly("http://ollama:11434", "http://app_ollama_1:11434");
    JsonNode stored = new ObjectMapper().readTree(dir.resolve("engines.json").toFile());
    assertThat(stored.path("engines").findValuesAsText("url"))
        .containsExactly("http://ollama:11434");
  }
}
