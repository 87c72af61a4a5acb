// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.Patience;
import io.rhizome.node.policy.routing.RouteLimits;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A text is cut only with permission, and each route marks that. The executor cuts text 0. */
@Timeout(Patience.LIMIT_SECONDS)
@Tag("slow")
class LongTextsTest {
  /** MORE stands for further fields. */
  private static final List<Route> ROUTES =
      List.of(
          new Route(
              "/v2/models/minilm/infer",
              "{'inputs':[{'name':'text','datatype':'BYTES','shape':[1],'data':['a']}],'parameters':{'x':1 MORE}}",
              false,
              400),
          new Route("/v1/models/minilm:predict", "{'instances':['a'] MORE}", false, 400),
          new Route(
              "/v1/models/minilm:predict",
              "{'parameters':{'x':[1] MORE},'instances':['a']}",
              false,
              400),
          new Route("/v1/embeddings", "{'model':'minilm','input':'a' MORE}", false, 400),
          new Route("/api/embeddings", "{'model':'minilm','prompt':'a' MORE}", false, 400),
          new Route("/api/embed", "{'model':'minilm','input':'a' MORE}", true, 400),
          new Route("/embed?model=minilm", "{'inputs':'a' MORE}", true, 422));

  private record Route(String path, String body, boolean cutsByDefault, int refusal) {}

  @AutoClose private final RestFixture node = new RestFixture();

  private HttpResponse<byte[]> post(String path, String json) throws Exception {
    return node.send(
        node.to(path).POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"'))).build());
  }

  private void assertOutcome(Route route, String more, boolean isCut) throws Exception {
    node.executor.cut = List.of(0);
    HttpResponse<byte[]> answer = post(route.path(), route.body().replace("MORE", more));
    String text = new String(answer.body(), UTF_8);

    assertThat(answer.statusCode())
        .as("%s%s: %s", route, more, text)
        .isEqualTo(isCut ? 200 : route.refusal());
    if (isCut) {
      assertThat(answer.headers().allValues("rhizome-truncated")).containsExactly("0");
    } else if (more.contains("false")) {
      assertThat(text)
          .contains("text 0", "16 tokens", "own field")
          .doesNotContain("model truncate");
    } else {
      assertThat(text).contains("text 0", "16 tokens", "rhizome model truncate minilm");
    }
  }

  @Test
  void theRequestDecidesBeforeItsProtocol() throws Exception {
    for (Route route : ROUTES) {
      assertOutcome(route, "", route.cutsByDefault());
      assertOutcome(route, ",'truncate':true", true);
      assertOutcome(route, ",'truncate':false", false);
    }
  }

  @Test
  void aRoutePermitsCutsUnlessTheRequestForbidsThem() throws Exception {
    node.routing.limits = new RouteLimits(true, Long.MAX_VALUE, 1, true, true, true);

    for (Route route : ROUTES) {
      assertOutcome(route, "", true);
      assertOutcome(route, ",'truncate':false", false);
    }
  }

  @Test
  void aWholeTextHasNoMark() throws Exception {
    for (Route route : ROUTES) {
      HttpResponse<byte[]> answer = post(route.path(), route.body().replace("MORE", ""));

      assertThat(answer.statusCode()).isEqualTo(200);
      assertThat(answer.headers().allValues("rhizome-truncated")).isEmpty();
    }
  }

  @Test
  void teisRouteNamesItsOwnField() throws Exception {
    assertThat(new String(post("/embed?model=minilm", "{'inputs':['a','\\ud83d']}").body(), UTF_8))
        .contains("text 1 of field 'inputs'");
    assertThat(post("/embed?model=minilm", "{'inputs':['a'],'truncate':true}").statusCode())
        .isEqualTo(200);
  }

  @Test
  void bytesThatAreNotUtf8AreRefusedWithoutTheParsersInternals() throws Exception {
    for (Route route : ROUTES) {
      String json =
          route
              .body()
              .replace("MORE", "")
              .replace("'a'", "'\u00ed\u00a0\u00bd'")
              .replace('\'', '"');
      HttpResponse<byte[]> answer =
          node.send(
              node.to(route.path())
                  .POST(HttpRequest.BodyPublishers.ofString(json, ISO_8859_1))
                  .build());

      assertThat(answer.statusCode()).as("%s", route).isEqualTo(400);
      assertThat(new String(answer.body(), UTF_8)).contains("UTF-8").doesNotContain("Source");
    }
  }

  @Test
  void halfACharacterIsRefusedAtEachRoute() throws Exception {
    for (Route route : ROUTES) {
      for (String text : List.of("'a \\ud83d'", "'\\ude00 a'", "'\\ud83d a'")) {
        HttpResponse<byte[]> answer =
            post(route.path(), route.body().replace("MORE", "").replace("'a'", text));

        assertThat(answer.statusCode()).as("%s %s", route, text).isEqualTo(400);
        assertThat(new String(answer.body(), UTF_8)).contains("half");
      }
    }
  }
}
