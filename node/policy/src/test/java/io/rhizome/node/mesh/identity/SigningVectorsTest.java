// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.ProofFormat;
import io.rhizome.node.policy.json.PolicyJson;
import io.rhizome.v1.LoadModelRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** Checks the signed bytes against the vectors that clients in other languages are tested with. */
class SigningVectorsTest {
  private static final HexFormat HEX = HexFormat.of();

  @Test
  void proofsMatchTheVectors() throws IOException {
    for (JsonNode vector : vectors("proofs")) {
      LoadModelRequest request =
          LoadModelRequest.newBuilder()
              .setName(vector.at("/request/name").asText())
              .setVersion(vector.at("/request/version").asLong())
              .setDevice(vector.at("/request/device").asText())
              .build();
      assertThat(
              ProofFormat.message(
                  vector.path("method").asText(),
                  NodeId.of(bytes(vector, "node_id")),
                  bytes(vector, "nonce"),
                  request.toByteArray()))
          .isEqualTo(bytes(vector, "signed"));
    }
  }

  @Test
  void proposalsMatchTheVectors() throws IOException {
    for (JsonNode vector : vectors("proposals")) {
      ObjectNode request = vector.deepCopy();
      request.put("operator", "00".repeat(32)).put("signature", "00".repeat(64)).remove("signed");
      assertThat(PolicyJson.proposal(request).signedBytes().toArray())
          .isEqualTo(bytes(vector, "signed"));
    }
  }

  private static byte[] bytes(JsonNode vector, String field) {
    return HEX.parseHex(vector.path(field).asText());
  }

  private static JsonNode vectors(String kind) throws IOException {
    try (InputStream file = SigningVectorsTest.class.getResourceAsStream("/signing-vectors.json")) {
      return new ObjectMapper().readTree(file).required(kind);
    }
  }
}
