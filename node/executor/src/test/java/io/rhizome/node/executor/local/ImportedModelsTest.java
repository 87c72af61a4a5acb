// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.await;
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
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.ModelFixtures;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.example.Example;
import io.rhizome.store.Manifest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Signed examples, and the settings of Triton, on a model that returns its input. */
class ImportedModelsTest {
  private static final Tensor SCORES = floats("x", List.of(2L, 3L), 1, 7, 2, 5, 5, -1);

  @TempDir Path folder;
  private final List<Tensor> received = new ArrayList<>();
  private Predicate<Tensor> accepts = input -> true;

  private final LocalExecutor executor =
      new LocalExecutor(
          new ExecutorConfig(1, 1),
          List.of(
              new Backend() {
                @Override
                public String name() {
                  return "copy";
                }

                @Override
                public LoadedModel load(Manifest manifest, Path directory, Device device) {
                  return inputs -> copy(inputs.get(0));
                }
              }));

  private List<Tensor> copy(Tensor input) throws InferenceException {
    received.add(input);
    if (!accepts.test(input)) {
      throw new InferenceException(Code.MODEL_FAILED, "division by zero");
    }
    return List.of(new Tensor("y", input.datatype(), input.shape(), input.data()));
  }

  @AfterEach
  void close() {
    executor.close();
  }

  private void load(Map<String, String> parameters) throws Exception {
    List<Manifest.File> files = new ArrayList<>();
    try (Stream<Path> all = Files.list(folder)) {
      all.forEach(
          file -> files.add(new Manifest.File(String.valueOf(file.getFileName()), 1, id("file"))));
    }
    Manifest model =
        manifest("copy", "", "x:FP32[-1,3]", "y:FP32[-1,3]", parameters).withFiles(files);
    await(executor.load(id("copy"), model, folder, Device.CPU));
  }

  private void sign(float input, float answer) throws Exception {
    List<Long> row = List.of(1L, 3L);
    new Example(
            List.of(floats("x", row, input, 0, 0)), List.of(floats("y", row, answer, 0, 0)), 0.001)
        .write(folder.resolve(Example.FILE));
  }

  private Tensor classes(int count) throws Exception {
    Inference asked =
        new Inference(
            id("copy"),
            List.of(SCORES),
            List.of("y"),
            ModelFixtures.distantDeadline(),
            Map.of("y", count));
    return infer(executor, asked).outputs().get(0);
  }

  @Test
  void loadsAModelThatRefusesZeros() throws Exception {
    accepts = input -> floats(input)[0] != 0;

    load(Map.of());

    assertThat(floats(received.get(1))).containsOnly(1);
  }

  @Test
  void namesTheOptionForAModelThatRefusesZerosAndOnes() {
    accepts = input -> floats(input)[0] == 42;

    assertThatThrownBy(() -> load(Map.of()))
        .hasMessageContaining("division by zero")
        .hasMessageContaining("--example");
  }

  @Test
  void triesTheSignedExampleInPlaceOfZeros() throws Exception {
    accepts = input -> floats(input)[0] == 42;
    sign(42, 42);

    load(Map.of());

    assertThat(floats(received.get(0))).containsExactly(42, 0, 0);
  }

  @Test
  void refusesAModelThatGivesAnotherAnswerToItsExample() throws Exception {
    sign(42, 43);

    assertThatThrownBy(() -> load(Map.of()))
        .hasMessageContaining("fails its signed example")
        .hasMessageContaining("is 42.0, and should be 43.0");
  }

  @Test
  void triesZerosIfAStoredModelHasAnotherFileWithTheExamplesName() throws Exception {
    Files.writeString(folder.resolve(Example.FILE), "{\"text\":\"a note of its author\"}");

    load(Map.of());

    assertThat(floats(received.get(0))).containsOnly(0);
  }

  @Test
  void replacesAnOutputByItsTopClasses() throws Exception {
    Files.writeString(folder.resolve(TopClasses.labelFile(0)), "cat\r\ndog\r\n");
    load(Map.of());

    assertThat(classes(2).shape()).containsExactly(2L, 2L);
    assertThat(ByteStrings.texts(classes(2)))
        .containsExactly("7.000000:1:dog", "2.000000:2", "5.000000:0:cat", "5.000000:1:dog");
    assertThat(classes(9).shape()).containsExactly(2L, 3L);
  }

  @Test
  void takesTheWholeOutputAsOneRowIfTheModelHasNoBatches() throws Exception {
    load(Map.of("max_batch_size", "0"));

    assertThat(classes(2).shape()).containsExactly(2L);
    assertThat(ByteStrings.texts(classes(2))).containsExactly("7.000000:1", "5.000000:3");
  }

  @Test
  void givesTheModelItsOwnShapesAndTheClientTheDeclaredOnes() throws Exception {
    accepts = input -> input.shape().size() == 4;
    load(Map.of("reshape.input.x", "1,-1,3,1", "reshape.output.y", "1,-1,3,1"));

    assertThat(infer(executor, request(id("copy"), SCORES)).outputs().get(0).shape())
        .containsExactly(2L, 3L);
    assertThat(received.get(received.size() - 1).shape()).containsExactly(1L, 2L, 3L, 1L);
  }

  @Test
  void refusesAReshapeThatChangesTheSize() {
    assertThatThrownBy(() -> load(Map.of("reshape.input.x", "-1,4")))
        .hasMessageContaining("x:FP32[-1,3] cannot be reshaped to x:FP32[-1,4]");
  }
}
