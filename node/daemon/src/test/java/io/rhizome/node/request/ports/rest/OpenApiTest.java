// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.ExplainResponse;
import io.rhizome.v1.GetOverviewResponse;
import io.rhizome.v1.ListAlertsResponse;
import io.rhizome.v1.ListJobsResponse;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.LoadModelProgress;
import io.rhizome.v1.PolicyStatusResponse;
import io.rhizome.v1.ReportAnswer;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OpenApiTest {
  /** The document describes these on their own, but the route {@code /v1/*} serves them. */
  private static final List<String> ENGINE_ROUTES =
      List.of(
          "POST /v1/chat/completions",
          "POST /v1/completions",
          "POST /v1/embeddings",
          "POST /v1/messages",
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
  void schemasOfProtobufMessagesNameOnlyExistingFields() throws IOException {
    JsonNode schemas = document().at("/components/schemas");
    Stream.of(
            GetOverviewResponse.getDescriptor(),
            ExplainResponse.getDescriptor(),
            ReportAnswer.getDescriptor(),
            EventAnswer.getDescriptor(),
            ListJobsResponse.getDescriptor(),
            ListProblemsResponse.getDescriptor(),
            ListAlertsResponse.getDescriptor(),
            PolicyStatusResponse.getDescriptor(),
            LoadModelProgress.getDescriptor())
        .forEach(message -> assertFieldsExist(schemas, message));
  }

  private static void assertFieldsExist(JsonNode schemas, Descriptor message) {
    for (var property : schemas.required(message.getName()).path("properties").properties()) {
      FieldDescriptor field = message.findFieldByName(property.getKey());
      assertThat(field).as("%s.%s", message.getName(), property.getKey()).isNotNull();
      if (property.getValue().findValue("$ref") != null) {
        assertFieldsExist(schemas, field.getMessageType());
      }
    }
  }

  private static JsonNode document() throws IOException {
    try (InputStream file = OpenApiTest.class.getResourceAsStream("/openapi.json")) {
      return new ObjectMapper().readTree(file);
    }
  }
}
