// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.distantDeadline;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.id;
import static io.rhizome.node.executor.ModelFixtures.infer;
import static io.rhizome.node.executor.ModelFixtures.manifest;
import static io.rhizome.node.executor.ModelFixtures.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Executor.Inference;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.RecordingListener;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.EchoBackend;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.tables.OldConversion;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rows whose answer would be invented. The models give their inputs back. */
class RefusedRowsTest {
  @AutoClose
  private final LocalExecutor executor =
      new LocalExecutor(new ExecutorConfig(1, 1), List.of(new EchoBackend()));

  @TempDir Path folder;

  private void load(String output, String producer) throws Exception {
    Files.writeString(
        folder.resolve("model.onnx"), "\010\010\022" + (char) producer.length() + producer);
    await(
        executor.load(
            id("m"),
            manifest("echo", "model.onnx", "X:FP32[-1,2]", output + ":FP32[-1,2]"),
            folder,
            Device.CPU));
  }

  private RecordingListener ask(float last) {
    return infer(executor, request(id("m"), floats("X", List.of(2L, 2L), 5.1f, 0, 1234567, last)));
  }

  @ParameterizedTest
  @ValueSource(floats = {Float.NaN, Float.POSITIVE_INFINITY})
  void aPredictionThatIsNoNumberNamesItsRow(float value) throws Exception {
    load("prediction", "skl2onnx");

    assertThat(ask(value).failure()).hasMessageContaining("row 1: the model computed " + value);
    assertThat(ask(1e30f).outputs()).hasSize(1);
  }

  @Test
  void otherTensorsPassAsTheyAreButNameNoClass() throws Exception {
    load("logits", "pytorch");
    Tensor input = floats("X", List.of(2L, 2L), 1, 2, Float.NaN, 3);

    assertThat(floats(ask(Float.NaN).outputs().get(0))[3]).isNaN();
    assertThat(
            infer(
                    executor,
                    new Inference(
                        id("m"), List.of(input), List.of(), distantDeadline(), Map.of("logits", 1)))
                .failure())
        .hasMessageContaining("row 1: the model computed NaN");
  }

  @ParameterizedTest
  @ValueSource(floats = {Float.NaN, Float.NEGATIVE_INFINITY, 20260132f, 100000.01f})
  void aConversionOfRelease05RefusesWhatItMayMisread(float value) throws Exception {
    load("prediction", "rhizome");

    assertThat(ask(value).failure())
        .hasMessageContainingAll("row 1, input 'X'", "release 0.5", "model push");
    assertThat(ask(-0.000125f).outputs()).hasSize(1);
  }

  @Test
  void aConversionOfRelease05RefusesTheCapitalsThatItLowersWrongly() {
    for (String text : List.of("ΟΔΟΣ", "İzmir", "")) {
      Tensor cities = ByteStrings.ofTexts("city", List.of(2L, 1L), List.of("Köln", text));

      assertThatThrownBy(() -> OldConversion.RELEASE_0_5.check("m", List.of(cities)))
          .hasMessageStartingWith("row 1, input 'city'");
    }
  }

  @Test
  void aVectorizerOfAsciiWordsRefusesOtherLetters() throws Exception {
    // The pattern lies across two chunks of the search.
    Files.writeString(folder.resolve("model.onnx"), " ".repeat(65_530) + "\042\015[a-zA-Z0-9_]+");
    await(
        executor.load(
            id("m"),
            manifest("echo", "model.onnx", "X:BYTES[-1]", "y:BYTES[-1]"),
            folder,
            Device.CPU));
    Tensor plain = ByteStrings.ofTexts("X", List.of(2L), List.of("", "it’s 5 €"));
    Tensor other = ByteStrings.ofTexts("X", List.of(2L), List.of("Bonn", "Köln"));

    assertThat(infer(executor, request(id("m"), plain)).outputs()).hasSize(1);
    assertThat(infer(executor, request(id("m"), other)).failure())
        .hasMessageContainingAll("row 1, input 'X'", "words of ASCII", "model push");
  }
}
