// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.daemon.Node;
import io.rhizome.node.serving.ports.rest.RestServer;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The tests of every route take the routes from the OpenAPI document. This test makes sure that no
 * feature of a whole node adds one that the document lacks.
 */
class NodeRoutesTest {
  @Test
  void everyRouteOfANodeIsInTheOpenApiDocument(@TempDir Path dir) throws Exception {
    List<String> documented = new ArrayList<>();
    try (InputStream file = Node.class.getResourceAsStream("/openapi.json")) {
      for (var path : new ObjectMapper().readTree(file).path("paths").properties()) {
        path.getValue()
            .fieldNames()
            .forEachRemaining(
                method -> documented.add(RestServer.operation(method, path.getKey())));
      }
    }

    try (Node node = InProcessNodes.start(dir, Map.of())) {
      assertThat(node.httpOperations()).contains("GET /admin/v1/policy").isSubsetOf(documented);
    }
  }
}
