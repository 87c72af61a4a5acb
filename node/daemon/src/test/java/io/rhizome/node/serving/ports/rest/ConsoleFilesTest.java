// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

class ConsoleFilesTest {
  private static final RestFixture NODE = new RestFixture();

  @AfterAll
  static void stop() {
    NODE.close();
  }

  private static HttpResponse<byte[]> root(String accepted) throws Exception {
    return NODE.send(NODE.to("/").header("Accept", accepted).build());
  }

  @Test
  void servesBrowsersThePageAndEveryFileThatItNames() throws Exception {
    HttpResponse<byte[]> page = root("text/html,*/*;q=0.8");
    assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
        .startsWith("default-src 'self';");
    assertThat(page.headers().allValues("Vary")).contains("accept");
    List<String> files =
        Pattern.compile("console/[^\"]+")
            .matcher(new String(page.body(), StandardCharsets.UTF_8))
            .results()
            .map(MatchResult::group)
            .toList();
    assertThat(files).contains("console/main.js", "console/lib/preact.js");
    for (String file : files) {
      assertThat(NODE.get("/" + file).statusCode()).as(file).isEqualTo(200);
    }
  }

  @Test
  void servesOtherClientsThePathIndex() throws Exception {
    assertThat(RestFixture.json(root("application/json")).get("name").asText())
        .isEqualTo("rhizome");
  }

  @Test
  void servesNoOtherResources() throws Exception {
    for (String path : List.of("", "mesh", "absent.js", "package.json", "..%2Fopenapi.json")) {
      assertThat(NODE.get("/console/" + path).statusCode()).as(path).isIn(400, 404);
    }
  }

  @Test
  void letsBrowsersRunOnlyTheConsolesOwnFiles() throws Exception {
    for (String path :
        List.of(
            "/docs",
            "/console/main.js",
            "/console/lib/htm.js",
            "/console/style/base.css",
            "/console/icon.svg")) {
      var headers = NODE.get(path).headers();
      assertThat(headers.firstValue("Content-Security-Policy").orElseThrow())
          .as(path)
          .doesNotContain("sandbox");
      assertThat(headers.firstValue("Content-Type").orElseThrow())
          .as(path)
          .doesNotContain("text/plain");
    }
    for (String path :
        List.of(
            "/v1/models",
            "/v1/jobs/a/results",
            "/admin/v1/pipelines",
            "/metrics",
            "/absent",
            "/console/a")) {
      assertThat(NODE.get(path).headers().allValues("Content-Security-Policy"))
          .as(path)
          .containsExactly("sandbox; default-src 'none'");
    }
  }
}
