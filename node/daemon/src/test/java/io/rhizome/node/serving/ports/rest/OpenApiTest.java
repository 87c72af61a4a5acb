// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.text.MessageJson;
import io.rhizome.node.serving.api.json.OpenApiDocument;
import io.rhizome.v1.JobInfo;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class OpenApiTest {
  /** The document describes these on their own, but the route {@code /v1/*} serves them. */
  private static final List<String> ENGINE_ROUTES =
      List.of(
          "POST /v1/chat/completions",
          "POST /v1/completions",
          "POST /v1/embeddings",
          "POST /v1/messages",
          "POST /v1/rerank",
          "POST /v1/audio/transcriptions",
          RestServer.operation("POST", "/v1/models/{model}:predict"));

  @Test
  void documentsEveryRouteAndServesEveryDocumentedOne() throws IOException {
    Set<String> documented = new TreeSet<>();
    for (var path : document().path("paths").properties()) {
      path.getValue()
          .fieldNames()
          .forEachRemaining(method -> documented.add(RestServer.operation(method, path.getKey())));
    }
    try (RestFixture node = new RestFixture()) {
      List<String> served = node.operations();
      assertThat(documented).containsAll(served).containsAll(ENGINE_ROUTES);
      documented.removeAll(ENGINE_ROUTES);
      assertThat(served).containsAll(documented).contains("POST /v1/*");
    }
  }

  @Test
  void everyReferenceResolves() throws IOException {
    JsonNode document = document();
    assertThat(document.findValuesAsText("$ref"))
        .noneMatch(reference -> document.at(reference.substring(1)).isMissingNode());
  }

  @Test
  void everyOperationHasItsOwnIdAndTypedBodies() {
    JsonNode document = document();
    List<JsonNode> operations =
        document.path("paths").valueStream().flatMap(JsonNode::valueStream).toList();

    assertThat(operations)
        .map(operation -> operation.path("operationId").asText())
        .doesNotHaveDuplicates()
        .allMatch(id -> id.matches("[a-z][A-Za-z0-9]+"));
    assertThat(document.path("paths").findValues("schema"))
        .map(schema -> schema.has("items") ? schema.get("items") : schema)
        .noneMatch(
            schema -> schema.path("type").asText().equals("object") && !schema.has("properties"));
  }

  @Test
  void describesEveryFieldOfAMessageAsItIsWritten() {
    JsonNode job = document().at("/components/schemas/JobInfo/properties");

    assertThat(job.fieldNames())
        .toIterable()
        .containsExactlyElementsOf(
            MessageJson.of(JobInfo.getDefaultInstance())
                .propertyStream()
                .map(Map.Entry::getKey)
                .toList());
    assertThat(job.at("/submitted_millis/format").asText()).isEqualTo("int64");
    assertThat(job.at("/sites/items/$ref").asText()).endsWith("/JobSite");
  }

  private static JsonNode document() {
    return OpenApiDocument.read();
  }
}
