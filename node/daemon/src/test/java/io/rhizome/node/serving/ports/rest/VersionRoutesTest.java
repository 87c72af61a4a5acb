// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Residency;
import io.rhizome.node.Patience;
import io.rhizome.node.policy.access.Role;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Clients ask for a version as {@code NAME:VERSION}, and each answer names its model. */
@Timeout(Patience.LIMIT_SECONDS)
@Tag("slow")
class VersionRoutesTest {
  private static final String TENSOR =
      "{'inputs':[{'name':'x','datatype':'FP32','shape':[1],'data':[1]}]}";

  /** Requests for a model of the fixture, whose only version is 3. NAME stands for its spelling. */
  private static final List<Route> ROUTES =
      List.of(
          new Route("echo", "/v2/models/NAME/infer", TENSOR),
          new Route("echo", "/v1/models/NAME:predict", "{'instances':[1]}"),
          new Route("minilm", "/v1/embeddings", "{'model':'NAME','input':'a'}"),
          new Route("minilm", "/api/embed", "{'model':'NAME','input':'a'}"),
          new Route("minilm", "/api/embeddings", "{'model':'NAME','prompt':'a'}"),
          new Route("minilm", "/embed?model=NAME", "{'inputs':'a'}"));

  private record Route(String model, String path, String body) {}

  @AutoClose private final RestFixture node = new RestFixture();
  private final String key = node.policy.key("acme", Role.CLIENT);

  private CompletableFuture<HttpResponse<byte[]>> post(String path, String json) {
    return node.begin(
        node.to(path)
            .header("x-api-key", key)
            .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
            .build());
  }

  private HttpResponse<byte[]> ask(Route route, String name) {
    return post(route.path().replace("NAME", name), route.body().replace("NAME", name)).join();
  }

  private int statusOfGet(String path) throws Exception {
    return node.send(node.to(path).header("x-api-key", key).build()).statusCode();
  }

  private static String text(HttpResponse<byte[]> response) {
    return new String(response.body(), UTF_8);
  }

  @Test
  void eachRouteTakesAVersionAndNamesIt() {
    for (Route route : ROUTES) {
      for (String suffix : List.of("", ":3", ":latest")) {
        HttpResponse<byte[]> answer = ask(route, route.model() + suffix);

        assertThat(answer.statusCode()).as("%s%s: %s", route, suffix, text(answer)).isEqualTo(200);
        assertThat(answer.headers().allValues("rhizome-model")).containsExactly(route.model());
        assertThat(answer.headers().allValues("rhizome-model-version")).containsExactly("3");
      }
    }
    assertThat(post("/v2/models/echo%3A3/infer", TENSOR).join().statusCode()).isEqualTo(200);
    assertThat(post("/v1/models/echo%3A3:predict", "{'instances':[1]}").join().statusCode())
        .isEqualTo(200);
    assertThat(post("/v1/models/echo/versions/3:predict", "{'instances':[1]}").join().statusCode())
        .isEqualTo(200);
    assertThat(post("/v1/models/echo/versions/2:predict", "{'instances':[1]}").join().statusCode())
        .isEqualTo(404);
  }

  @Test
  void noOtherVersionAnswers() throws Exception {
    for (Route route : ROUTES) {
      HttpResponse<byte[]> answer = ask(route, route.model() + ":2");

      assertThat(answer.statusCode()).as("%s", route).isEqualTo(404);
      assertThat(text(answer)).contains("version 2");
    }
    for (String path :
        List.of(
            "/v1/models/%s",
            "/v2/models/%s",
            "/v2/models/%s/ready",
            "/v2/models/%s/config",
            "/v2/models/%s/stats")) {
      assertThat(statusOfGet(path.formatted("minilm:3"))).as(path).isEqualTo(200);
      assertThat(statusOfGet(path.formatted("minilm:2"))).as(path).isEqualTo(404);
    }
  }

  @Test
  void anotherSpellingGetsAnErrorThatSaysHow() {
    for (Route route : ROUTES) {
      for (String suffix : List.of(":v3", "@3", ":0")) {
        HttpResponse<byte[]> answer = ask(route, route.model() + suffix);

        assertThat(answer.statusCode()).isIn(400, 404);
        assertThat(text(answer)).as("%s%s", route, suffix).contains("write NAME:VERSION");
      }
    }
    assertThat(text(post("/v2/models/echo:3/versions/2/infer", TENSOR).join()))
        .contains("names version 3, but the request also asks for version 2");
  }

  @Test
  void rightsBindTheNameHoweverItIsSpelled() throws Exception {
    node.policy.put("Model", "docs", "{\"model\":\"minilm\",\"versions\":[2]}");
    node.policy.put("Tenant", "acme", "{\"models\":[\"docs\",\"echo-3\",\"minilm-3\"]}");

    for (Route route : ROUTES) {
      assertThat(ask(route, route.model() + ":3").statusCode()).as("%s", route).isEqualTo(403);
      assertThat(text(ask(route, "docs:3"))).contains("does not give the name 'docs' to version 3");
    }
    assertThat(statusOfGet("/v2/models/minilm:3")).isEqualTo(403);
    assertThat(statusOfGet("/v1/models/minilm:3")).isEqualTo(404);
  }

  @Test
  void anEnginesTagIsNoVersion() throws Exception {
    Residency engine = ScriptedEngines.RESIDENCIES.get(0);
    node.engines.offered.add(new Residency("minilm-3", 1, engine.manifest(), engine.state()));

    var answer = post("/v1/chat/completions", "{'model':'minilm:3','messages':[]}");
    ScriptedEngines.Call call = node.engines.next();
    call.reply.onHead(
        200, Map.of("content-type", "application/json", "rhizome-weights", "ollama:1"));
    call.send("{ \"x\" : 1 }");
    call.reply.onCompleted();

    assertThat(text(answer.join())).isEqualTo("{ \"x\" : 1 }");
    assertThat(answer.join().headers().map())
        .containsEntry("rhizome-model", List.of("minilm-3"))
        .containsEntry("rhizome-weights", List.of("ollama:1"))
        .doesNotContainKey("rhizome-model-version");
    assertThat(post("/api/chat", "{'model':'" + ScriptedEngines.MODEL + ":1'}").join().statusCode())
        .as("a tag that the engine lacks")
        .isEqualTo(404);
  }
}
