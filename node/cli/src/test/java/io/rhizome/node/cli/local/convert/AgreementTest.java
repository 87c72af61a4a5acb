// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.junit.jupiter.api.Test;

class AgreementTest {
  private static List<Tensor> numbers(String name, float... values) {
    ByteBuffer data =
        ByteBuffer.allocate(Float.BYTES * values.length).order(ByteOrder.LITTLE_ENDIAN);
    data.asFloatBuffer().put(values);
    return List.of(new Tensor(name, Datatype.FP32, List.of(1L, (long) values.length), data));
  }

  private static List<Tensor> texts(String name, String... values) {
    return List.of(ByteStrings.ofTexts(name, List.of(1L, (long) values.length), List.of(values)));
  }

  private static List<Tensor> cat(double score, int right) {
    return texts(
        "detections",
        "[{\"label\":\"cat\",\"score\":%s,\"box\":{\"xmin\":0,\"ymin\":0,\"xmax\":%s,\"ymax\":10}}]"
            .formatted(score, right));
  }

  private static boolean agree(List<Tensor> original, List<Tensor> reduced) throws Exception {
    Agreement agreement = new Agreement();
    agreement.add(original, reduced);
    return agreement.count() == 1;
  }

  @Test
  void comparesOnlyTheBestClass() throws Exception {
    List<Tensor> cat = texts("classification", "0.6:1:cat", "0.3:2:dog");

    assertThat(agree(cat, texts("classification", "0.5:1:cat", "0.2:3:fox"))).isTrue();
    assertThat(agree(cat, texts("classification", "0.6:2:dog", "0.3:1:cat"))).isFalse();
  }

  @Test
  void comparesEmbeddingsByTheirCosine() throws Exception {
    List<Tensor> right = numbers("embedding", 1, 0);

    assertThat(agree(right, numbers("embedding", 1, 0.19f))).isTrue();
    assertThat(agree(right, numbers("embedding", 1, 0.21f))).isFalse();
    assertThat(agree(right, numbers("embedding", 0, 0))).isFalse();
  }

  @Test
  void measuresTheErrorOfAScoreAgainstTheSpreadOfAllSamples() throws Exception {
    Agreement agreement = new Agreement();
    agreement.add(numbers("score", 1000), numbers("score", 1000.1f));
    agreement.add(numbers("score", 1001), numbers("score", Float.NaN));
    agreement.add(numbers("score", 1002), numbers("score", 1002.5f));

    assertThat(agreement.count()).isEqualTo(1);
  }

  @Test
  void aSureObjectMayNeitherMoveNorComeNorGo() throws Exception {
    List<Tensor> none = texts("detections", "[]");

    assertThat(agree(cat(0.9, 100), cat(0.8, 90))).isTrue();
    assertThat(agree(cat(0.4, 100), none)).isTrue();
    assertThat(agree(cat(0.9, 100), cat(0.9, 60))).isFalse();
    assertThat(agree(cat(0.9, 100), none)).isFalse();
    assertThat(agree(none, cat(0.9, 100))).isFalse();
  }

  @Test
  void emptyAnswersShowNothing() throws Exception {
    Agreement agreement = new Agreement();
    agreement.add(texts("detections", "[]"), texts("detections", "[]"));

    assertThat(agreement.hasEvidence()).isFalse();
  }
}
