// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.models.rollout.ResponseComparison.By;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.scheduler.rollout.Agreement;
import io.rhizome.scheduler.rollout.CanaryAnalysis;
import io.rhizome.scheduler.rollout.RolloutPlan;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ResponseComparisonTest {
  private static double difference(By by, String oldOutputs, String newOutputs) {
    return new ResponseComparison(by, 20, 0.98).difference(answer(oldOutputs), answer(newOutputs));
  }

  /** Reads outputs such as {@code logits FP32 1x2 0.1 0.9 & label INT64 1 1}. */
  private static ModelInferResponse answer(String outputs) {
    ModelInferResponse.Builder answer = ModelInferResponse.newBuilder();
    for (String output : outputs.split(" & ", -1)) {
      List<String> words = List.of(output.split(" ", -1));
      answer
          .addOutputsBuilder()
          .setName(words.get(0))
          .setDatatype(words.get(1))
          .addAllShape(Arrays.stream(words.get(2).split("x", -1)).map(Long::valueOf).toList());
      ByteBuffer data = ByteBuffer.allocate(4096).order(ByteOrder.LITTLE_ENDIAN);
      for (String value : words.subList(3, words.size())) {
        switch (words.get(1)) {
          case "FP32" -> data.putFloat(Float.parseFloat(value));
          case "FP16" -> data.putShort((short) Integer.parseInt(value, 16));
          case "INT64" -> data.putLong(Long.parseLong(value));
          default -> data.putInt(value.length()).put(value.getBytes(StandardCharsets.UTF_8));
        }
      }
      answer.addRawOutputContents(ByteString.copyFrom(data.flip()));
    }
    return answer.build();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          AUTO   | y FP32 1x3 1 5 2                 | y FP32 1x3 -4 0 -1                | 0
          AUTO   | y FP32 2x2 1 5 1 5               | y FP32 2x2 1 5 5 1                | 0.5
          AUTO   | y FP32 1x2 5 1                   | y FP32 1x2 5 NaN                  | 1
          AUTO   | y FP32 1x2 1 5                   | y FP32 1x3 1 5 0                  | 1
          AUTO   | y FP32 1x2 1 5                   | z FP32 1x2 1 5                    | 1
          AUTO   | y FP32 1x2 1 5                   | y FP32 1x2 1 5 & z INT64 1 3      | 0
          AUTO   | y FP32 2 0.3 0.7                 | y FP32 2 0.1 0.9                  | 0
          AUTO   | y FP32 2 10 20                   | y FP32 2 10.5 40                  | 0.5
          AUTO   | y FP32 2 1.5 -2                  | y FP16 2 3e00 c000                | 0
          AUTO   | y INT64 4 1 2 3 4                | y INT64 4 1 2 3 5                 | 0.25
          AUTO   | y INT64 1 1 & p FP32 1 0.6       | y INT64 1 1 & p FP32 1 0.9        | 0
          AUTO   | embedding FP32 1x2 1 1.01        | embedding FP32 1x2 2.02 2         | 0
          AUTO   | embedding FP32 1x2 1 2           | embedding FP32 1x2 -1 2           | 1
          AUTO   | embedding FP32 1x2 1 2           | embedding FP32 1x2 0 0            | 1
          COSINE | y FP32 1x3 1 5 2                 | y FP32 1x3 -4 0 -1                | 1
          LABEL  | embedding FP32 1x2 1 2           | embedding FP32 1x2 -1 2           | 0
          LABEL  | y FP32 2x1 0.6 0.45              | y FP32 2x1 0.9 0.55               | 0.5
          AUTO   | classification BYTES 1x2 .9:1:cat .1:0:dog | classification BYTES 1x1 .6:0:cat | 0
          AUTO   | classification BYTES 2x1 .9:1 .8:2         | classification BYTES 2x1 .9:1 .8:3 | 0.5
          AUTO   | d BYTES 1 [{"l":"a","s":1},{"l":"b"}] | d BYTES 1 [{"l":"b"},{"l":"a","s":2}] | 0
          AUTO   | d BYTES 1 [{"l":"a"},{"l":"b"}]  | d BYTES 1 [{"l":"a"}]             | 1
          AUTO   | text BYTES 1 yes                 | text BYTES 1 no                   | 1
          """)
  void measuresTheShareOfRowsThatDiffer(By by, String oldOutputs, String newOutputs, double share) {
    assertThat(difference(by, oldOutputs, newOutputs)).isEqualTo(share);
  }

  @Test
  void comparesLongRowsByCosineUnlessTheirNameSaysThatTheyAreClasses() {
    String old = " FP32 1x100 2" + " 1".repeat(99);
    String next = " FP32 1x100 2" + " -1".repeat(99);
    assertThat(difference(By.AUTO, "y" + old, "y" + next)).isEqualTo(1);
    assertThat(difference(By.AUTO, "logits" + old, "logits" + next)).isZero();
  }

  @Test
  void aMeterRunsOneRequestAtATimeAndABoundedNumberInARound() {
    RolloutPlan plan = new RolloutPlan(1, 2, List.of(), 20, 1, new CanaryAnalysis(1, 10, 0, 1));
    ComparisonMeter meter =
        new ComparisonMeter(plan, new ResponseComparison(By.AUTO, 100, 0.98), NodeRuntime.system());
    byte[] old = answer("y INT64 1 1").toBuilder().setModelVersion("1").build().toByteArray();
    byte[] next = answer("y INT64 1 2").toBuilder().setModelVersion("2").build().toByteArray();
    for (int i = 0; i < ComparisonMeter.MAX_PER_ROUND; i++) {
      assertThat(meter.select()).isTrue();
      assertThat(meter.select()).isFalse();
      meter.compare(2, i == 0 ? old : next, old);
      meter.release();
    }
    assertThat(meter.select()).isFalse();
    assertThat(meter.drain())
        .as("a fallback's answer is left out")
        .isEqualTo(new Agreement(41, 19, 19));
    assertThat(meter.select()).isTrue();
  }
}
