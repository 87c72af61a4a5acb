// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.vectors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.rhizome.store.Digest;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class VectorFingerprintTest {
  private static final int SEEDS = 50;

  @Test
  void anotherPrecisionMatchesAndAFineTuneDoesNot() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      List<float[]> model = model(random, 384);
      VectorFingerprint original = VectorFingerprint.of(model);

      assertThat(original.difference(near(model, 0.99998, random))).as("seed " + seed).isEmpty();
      assertThat(original.difference(near(model, 0.98, random))).as("seed " + seed).isEmpty();
      assertThat(original.matches(near(model, 0.93, random))).as("seed " + seed).isFalse();
      assertThat(original.matches(near(model, 0.52, random))).as("seed " + seed).isFalse();
    }
  }

  @Test
  void aModelWhoseVectorsAreAllSimilarIsJudgedMoreStrictly() {
    Random random = new Random(1);
    float[] common = model(random, 384).get(0);
    List<float[]> model =
        VectorFingerprint.TEXTS.stream().map(text -> turn(common, 0.87, random)).toList();

    assertThat(VectorFingerprint.of(model).matches(near(model, 0.996, random))).isTrue();
    assertThat(VectorFingerprint.of(model).matches(near(model, 0.98, random))).isFalse();
  }

  @Test
  void namesWhatDiffers() {
    Random random = new Random(1);
    List<float[]> model = model(random, 384);
    VectorFingerprint original = VectorFingerprint.of(model);

    assertThat(original.difference(VectorFingerprint.of(model(random, 768))))
        .isEqualTo("768 dimensions instead of 384");
    assertThat(original.difference(near(model, 0.85, random)))
        .startsWith("a cosine similarity of about 0.8");
    assertThat(constant(1, 0).difference(constant(5, 0)))
        .isEqualTo("a length of 5.0 instead of 1.0");
    assertThat(constant(1, 0).matches(constant(0, 1))).isFalse();
  }

  @Test
  void refusesVectorsThatIdentifyNothing() {
    assertThatIllegalArgumentException().isThrownBy(() -> VectorFingerprint.of(List.of()));
    assertThatIllegalArgumentException().isThrownBy(() -> constant(0, 0));
    assertThatIllegalArgumentException().isThrownBy(() -> constant(1, Float.NaN));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> VectorFingerprint.ofBytes(new byte[VectorFingerprint.BYTES]));
  }

  @Test
  void theStoredFormNeverChanges() {
    VectorFingerprint fingerprint = VectorFingerprint.of(model(new Random(1), 16));

    assertThat(VectorFingerprint.ofBytes(fingerprint.toBytes())).isEqualTo(fingerprint);
    assertThat(Digest.sha256(fingerprint.toBytes()).toString()).startsWith("ca611129de45a668");
  }

  private static VectorFingerprint constant(float... vector) {
    return VectorFingerprint.of(VectorFingerprint.TEXTS.stream().map(text -> vector).toList());
  }

  private static List<float[]> model(Random random, int dimensions) {
    List<float[]> vectors = new ArrayList<>();
    for (int text = 0; text < VectorFingerprint.TEXTS.size(); text++) {
      vectors.add(turn(new float[dimensions], 0, random));
    }
    return vectors;
  }

  private static VectorFingerprint near(List<float[]> model, double cosine, Random random) {
    return VectorFingerprint.of(model.stream().map(each -> turn(each, cosine, random)).toList());
  }

  /** Returns a vector of about length 1 that has about this cosine with the given one. */
  private static float[] turn(float[] vector, double cosine, Random random) {
    double noise = Math.sqrt((1 - cosine * cosine) / vector.length);
    float[] turned = new float[vector.length];
    for (int i = 0; i < turned.length; i++) {
      turned[i] = (float) (cosine * vector[i] + noise * random.nextGaussian());
    }
    return turned;
  }
}
