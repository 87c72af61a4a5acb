// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.openai;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class EmbeddingsTest {
  @Test
  void marksTheVectorsOfTextsThatWereCut() throws IOException {
    ModelInferResponse.Builder response =
        ModelInferResponse.newBuilder().addRawOutputContents(ByteString.copyFrom(new byte[12]));
    response.addOutputsBuilder().addShape(3).addShape(1);
    Truncation.mark(response, List.of(0, 2));

    byte[] body = new Embeddings("m", false, 3).answer(response.build()).next();

    assertThat(new String(body, StandardCharsets.UTF_8))
        .contains("\"index\":0,\"truncated\":true,")
        .contains("\"index\":1,\"embedding\":")
        .contains("\"index\":2,\"truncated\":true,");
  }
}
