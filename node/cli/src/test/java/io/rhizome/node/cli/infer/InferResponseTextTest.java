// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

class InferResponseTextTest {
  @Test
  void numbersCutTextsFromZeroAsErrorsDo() throws IOException {
    ModelInferResponse.Builder response = ModelInferResponse.newBuilder();
    Truncation.mark(response, List.of(1));

    assertThat(printed(response.build())).contains("text 1 is too long");
  }

  @Test
  void saysThatTheSecondModelOfACascadeAnswered() throws IOException {
    assertThat(printed(escalated("answered"))).contains("escalated: the second model answered");
  }

  @Test
  void marksADoubtfulAnswerWhoseEscalationFailed() throws IOException {
    assertThat(printed(escalated("failed"))).contains("the first model's answer stands");
  }

  @Test
  void mentionsNoEscalationIfThereWasNone() throws IOException {
    assertThat(printed(ModelInferResponse.getDefaultInstance())).doesNotContain("escalat");
  }

  private static ModelInferResponse escalated(String outcome) {
    return ModelInferResponse.newBuilder()
        .putParameters(
            "rhizome_escalation", InferParameter.newBuilder().setStringParam(outcome).build())
        .build();
  }

  private static String printed(ModelInferResponse response) throws IOException {
    StringWriter text = new StringWriter();
    new InferResponseText(response).print(new PrintWriter(text), List.of("seven.png"));
    return text.toString();
  }
}
