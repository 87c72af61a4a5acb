// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.node.serving.api.json.BatchLine;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.store.vectors.VectorFingerprint;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AnswerEmbeddersTest {
  private static final VectorFingerprint ACROSS = vectors(1, 0);
  private static final VectorFingerprint NEARLY_ACROSS = vectors(1, 0.001f);
  private static final VectorFingerprint UP = vectors(0, 1);

  private final Map<String, VectorFingerprint> recorded =
      new HashMap<>(Map.of("m:1", ACROSS, "m:2", NEARLY_ACROSS, "m:3", UP, "other:1", UP));
  private final AnswerEmbedders embedders =
      new AnswerEmbedders(
          (model, version) -> Optional.ofNullable(recorded.get(model + ":" + version)),
          (model, version) -> model.equals("tensors"));

  private static VectorFingerprint vectors(float... vector) {
    return VectorFingerprint.of(Collections.nCopies(VectorFingerprint.TEXTS.size(), vector));
  }

  private Optional<String> ofTensor(String model, int version, String output) {
    return embedders.of(
        ModelInferResponse.newBuilder()
            .setModelName(model)
            .setModelVersion("" + version)
            .addOutputs(InferOutputTensor.newBuilder().setName(output))
            .build()
            .toByteArray());
  }

  private String stored(String model, int version) {
    return ofTensor(model, version, "embedding").orElseThrow();
  }

  private Optional<String> ofLine(String path, Map<String, String> headers) {
    BatchLineRun run = new BatchLineRun(new BatchLine("a", path, new byte[0]), "m", 5);
    run.onHead(200, headers);
    run.onCompleted();
    return embedders.of(((Answered) run.outcome.join()).answer());
  }

  private String engine(String weights, VectorFingerprint vectors) {
    return ofLine(
            "/v1/embeddings",
            Map.of(ResponseListener.WEIGHTS, weights, ResponseListener.VECTORS, vectors.toText()))
        .orElseThrow();
  }

  @Test
  void aStoredModelFitsOnlyWithTheSameVectors() {
    String first = stored("m", 1);

    assertThat(embedders.denialReason(first, stored("m", 2))).as("another precision").isEmpty();
    assertThat(embedders.denialReason(first, stored("m", 3)).orElseThrow()).contains("m:1", "m:3");
    assertThat(embedders.denialReason(first, stored("other", 1))).as("a moved alias").isPresent();
    recorded.put("m:1", UP);
    assertThat(embedders.denialReason(first, stored("m", 1))).as("removed and pushed").isPresent();
  }

  @Test
  void aVersionWithoutAFingerprintFitsOnlyItself() {
    String first = stored("m", 8);

    assertThat(embedders.denialReason(first, stored("m", 9))).isPresent();
    recorded.put("m:8", UP);
    assertThat(embedders.denialReason(first, stored("m", 8))).isEmpty();
  }

  @Test
  void aFingerprintThatWasRecordedAfterTheFirstResultCounts() {
    recorded.remove("m:1");
    String first = stored("m", 1);
    recorded.put("m:1", ACROSS);

    assertThat(embedders.denialReason(first, stored("m", 2))).as("another precision").isEmpty();
    assertThat(embedders.denialReason(first, stored("m", 3))).isPresent();
  }

  @Test
  void modelsThatTakeTensorsAreNotCompared() {
    assertThat(embedders.denialReason(stored("tensors", 1), stored("tensors", 2))).isEmpty();
  }

  @Test
  void pooledEnginesFitButNotTheOneThatAnOperatorChoosesLater() {
    String first = engine("ollama:1", ACROSS);

    assertThat(embedders.denialReason(first, engine("gguf:2", ACROSS))).isEmpty();
    assertThat(embedders.denialReason(first, engine("ollama:3", UP))).isPresent();
    assertThat(embedders.denialReason(first, engine("ollama:1", UP))).isPresent();
  }

  @Test
  void onlyAnswersWithVectorsHaveAnEmbedder() {
    Map<String, String> named = Map.of(AnsweringModel.VERSION_HEADER, "1");

    assertThat(ofLine("/v1/embeddings", named)).contains(stored("m", 1));
    assertThat(ofLine("/v1/chat/completions", named)).isEmpty();
    assertThat(ofTensor("m", 1, "label")).isEmpty();
  }
}
