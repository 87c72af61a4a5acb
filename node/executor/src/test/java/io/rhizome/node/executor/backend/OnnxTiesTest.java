// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static io.rhizome.node.executor.ModelFixtures.RESOURCES;
import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.id;
import static io.rhizome.node.executor.ModelFixtures.infer;
import static io.rhizome.node.executor.ModelFixtures.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelFixtures;
import io.rhizome.node.executor.RecordingListener;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares models that release 0.6 converted with scikit-learn; see {@code make_neighbours.py}. */
class OnnxTiesTest {
  private static final Path FOLDER = RESOURCES.resolve("neighbours");

  @AutoClose
  private final LocalExecutor executor =
      LocalExecutor.start(new ExecutorConfig(1, 100), Runnable::run);

  private RecordingListener ask(JsonNode... rows) {
    ByteBuffer data =
        ByteBuffer.allocate(2 * Double.BYTES * rows.length).order(ByteOrder.LITTLE_ENDIAN);
    for (JsonNode row : rows) {
      row.forEach(value -> data.putDouble(value.asDouble()));
    }
    Tensor input = new Tensor("X", Datatype.FP64, List.of((long) rows.length, 2L), data.flip());
    return infer(executor, request(id("m"), input));
  }

  /** Loads a model, and returns the answers of all. */
  private JsonNode load(String name, String output) throws Exception {
    await(
        executor.load(
            id("m"),
            ModelFixtures.manifest("onnx", name + ".onnx", "X:FP64[-1,2]", output),
            FOLDER,
            Device.CPU));
    return new ObjectMapper().readTree(FOLDER.resolve("answers.json").toFile());
  }

  @ParameterizedTest
  @CsvSource({"times", "twins"})
  void aRowThatNoTieDecidesIsAnswered(String name) throws Exception {
    JsonNode answers = load(name, "prediction:FP32[-1,1]");
    JsonNode rows = answers.required(name + " rows");

    for (int i = 0; i < rows.size(); i++) {
      assertThat(TensorNumbers.of(ask(rows.get(i)).outputs().get(0)).get(0).doubleValue())
          .as("row %s", rows.get(i))
          .isCloseTo(answers.path(name).get(i).asDouble(), within(1e-4));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "plain, 'probabilities:FP32[-1,2]', 1",
    "weighted, 'probabilities:FP32[-1,2]', 1",
    "regressor, 'prediction:FP32[-1,1]', 0",
    "manhattan, 'probabilities:FP32[-1,2]', 1"
  })
  void aRowGetsTheOriginalsAnswerOrAnErrorThatNamesIt(String name, String output, int column)
      throws Exception {
    JsonNode answers = load(name, output);
    JsonNode rows = answers.path("rows");
    List<JsonNode> answered = new ArrayList<>();
    List<JsonNode> refused = new ArrayList<>();

    for (int i = 0; i < rows.size(); i++) {
      try {
        assertThat(TensorNumbers.of(ask(rows.get(i)).outputs().get(0)).get(column).doubleValue())
            .as("row %s", rows.get(i))
            .isCloseTo(answers.path(name).get(i).asDouble(), within(1e-4));
        answered.add(rows.get(i));
      } catch (InferenceException e) {
        assertThat(e.code()).isEqualTo(InferenceException.Code.INVALID_ARGUMENT);
        refused.add(rows.get(i));
      }
    }

    assertThat(refused).hasSizeBetween(1, rows.size() / 4);
    assertThat(ask(answered.get(0), answered.get(1), refused.get(0)).failure())
        .hasMessageContaining("row 2: several neighbours");
  }
}
