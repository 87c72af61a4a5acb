// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.vectors;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.store.vectors.VectorFingerprint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * The name {@code docs} gives the vectors of version 1, from which version 2 differs by rounding.
 */
class VectorRulesTest implements VectorRules.Mesh {
  private final Map<Long, Vectors> versions =
      new HashMap<>(Map.of(1L, vectors(1, 7, 0), 2L, vectors(2, 7, 0.05), 3L, vectors(3, 8, 0)));

  private static Vectors vectors(int version, long seed, double noise) {
    Random random = new Random(seed);
    List<float[]> vectors = VectorFingerprint.TEXTS.stream().map(text -> new float[64]).toList();
    for (float[] vector : vectors) {
      for (int i = 0; i < vector.length; i++) {
        vector[i] = (float) (random.nextGaussian() + noise * random.nextGaussian());
      }
    }
    return Vectors.of("docs:" + version, VectorFingerprint.of(vectors));
  }

  @Override
  public Optional<Target> current(String name) {
    return Optional.ofNullable(Map.of("docs", 1L, "rounded", 2L, "other", 3L, "chat", 9L).get(name))
        .map(version -> new Target("docs", version));
  }

  @Override
  public boolean has(String model, long version) {
    return versions.containsKey(version);
  }

  @Override
  public Vectors vectorsOf(String model, long version) {
    return versions.getOrDefault(version, Vectors.none(model));
  }

  private void apply(String document, String spec, boolean replace) throws ModelException {
    String[] key = document.split("/", 2);
    new VectorRules(this)
        .check(VersionChoice.of(new ResourceKey(key[0], key[1]), spec.replace('\'', '"')), replace);
  }

  private void assertPasses(String document, String spec, boolean replace) {
    assertThatCode(() -> apply(document, spec, replace)).doesNotThrowAnyException();
  }

  private void assertRefused(String document, String spec, boolean replace, String words) {
    assertThatThrownBy(() -> apply(document, spec, replace))
        .hasMessageContainingAll(words, "new name", "--replace-vectors");
  }

  @Test
  void anotherPrecisionPasses() {
    assertPasses("Rollout/docs", "{'from':1,'to':2}", false);
    assertPasses("Model/docs", "{'versions':[1,2]}", false);
  }

  @Test
  void otherVectorsNeedConsentOrANewName() {
    for (Map.Entry<String, String> move :
        Map.of(
                "Rollout/docs",
                "{'from':1,'to':3,'verdict':'complete'}",
                "Model/docs",
                "{'versions':[1,3]}")
            .entrySet()) {
      assertRefused(
          move.getKey(), move.getValue(), false, "docs:3 gives other vectors than docs:1");
      assertPasses(move.getKey(), move.getValue(), true);
    }
    assertPasses("Model/docs-new", "{'model':'docs','versions':[3]}", false);
  }

  @Test
  void anEmbedderFallsBackOnlyToItsOwnVectors() {
    VersionChoice docs = VersionChoice.of(new ResourceKey("Model", "docs"), "{}");
    VectorRules rules = new VectorRules(this);

    assertThatCode(() -> rules.checkFallback(docs, List.of("rounded"))).doesNotThrowAnyException();
    assertThatThrownBy(() -> rules.checkFallback(docs, List.of("rounded", "other")))
        .hasMessageContainingAll("docs:3 gives other vectors than docs:1", "fallback");
  }

  @Test
  void anEmbedderAndAModelWithAnotherTaskAreNoFallbackForEachOther() {
    versions.put(9L, Vectors.none("chat:9"));
    VersionChoice docs = VersionChoice.of(new ResourceKey("Model", "docs"), "{}");
    VersionChoice chat = VersionChoice.of(new ResourceKey("Model", "chat"), "{}");
    VectorRules rules = new VectorRules(this);

    assertThatThrownBy(() -> rules.checkFallback(docs, List.of("chat")))
        .hasMessageContaining("docs:1 is an embedder and chat:9 is not");
    assertThatThrownBy(() -> rules.checkFallback(chat, List.of("docs")))
        .hasMessageContaining("docs:1 is an embedder and chat:9 is not");
    assertThatCode(() -> rules.checkFallback(docs, List.of("later"))).doesNotThrowAnyException();
  }

  @Test
  void anAliasWithoutVersionsKeepsItsVectorsToo() {
    assertPasses("Model/docs", "{'model':'rounded'}", false);
    assertRefused("Model/docs", "{'model':'other'}", false, "docs:3 gives other vectors");
  }

  @Test
  void otherPromptsAreOtherVectors() {
    Vectors plain = vectors(1, 7, 0);
    versions.put(2L, Vectors.parse("docs:2", plain.toText() + " 0a1b").orElseThrow());

    assertRefused("Model/docs", "{'versions':[2]}", false, "--prompt");
  }

  @Test
  void noConsentPermitsAMix() {
    String split =
        "{'model':'docs','versions':[1,3],'traffic':[{'version':1,'percent':%d},{'version':3,'percent':%d}]}";

    assertRefused("Rollout/docs", "{'from':1,'to':3}", true, "Rollout/docs would mix them");
    assertRefused("Model/docs-new", split.formatted(90, 10), true, "Model/docs-new would mix them");
    assertPasses("Model/docs", split.formatted(100, 0), false);
  }

  @Test
  void anArrivingVersionMustFitAStoredSplit() {
    VersionChoice stored =
        VersionChoice.of(new ResourceKey("Rollout", "docs"), "{\"from\":1,\"to\":3}");
    VectorRules rules = new VectorRules(this);

    assertThatThrownBy(() -> rules.checkArrival(stored, "docs", 3))
        .hasMessageContaining("Rollout/docs would mix them");
    assertThatCode(() -> rules.checkArrival(stored, "docs", 2)).doesNotThrowAnyException();
  }

  @Test
  void aVersionThatIsMissingOrGivesNoVectorsSpoilsNoIndex() {
    versions.put(4L, Vectors.none("docs:4"));

    assertPasses("Rollout/docs", "{'from':1,'to':4}", false);
    assertPasses("Rollout/docs", "{'from':1,'to':5}", false);
  }

  @Test
  void anEmbedderThatCannotBeComparedIsRefused() {
    versions.put(1L, new Vectors("docs:1", null, null, "its holders are away"));
    assertRefused("Model/docs", "{'versions':[2]}", false, "its holders are away");

    versions.put(2L, Vectors.none("docs:2"));
    assertPasses("Model/docs", "{'versions':[2]}", false);
  }
}
