// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.id;
import static io.rhizome.node.executor.ModelFixtures.infer;
import static io.rhizome.node.executor.ModelFixtures.manifest;
import static io.rhizome.node.executor.ModelFixtures.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OrtEnvironment;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.jna.Function;
import com.sun.jna.NativeLibrary;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.ModelFixtures;
import io.rhizome.node.executor.RecordingListener;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OnnxBackendTest {
  private static final Gpu CARD =
      new Gpu("GPU-1", "NVIDIA L4", 1, 0, 0, Gpu.Kind.DISCRETE, Gpu.Access.CUDA);
  private static final List<Datatype> TYPES =
      List.of(
          Datatype.BOOL,
          Datatype.UINT8,
          Datatype.INT8,
          Datatype.INT16,
          Datatype.INT32,
          Datatype.INT64,
          Datatype.FP16,
          Datatype.BF16,
          Datatype.FP32,
          Datatype.FP64,
          Datatype.BYTES);

  private static LocalExecutor executor;

  @TempDir Path scratch;

  @BeforeAll
  static void start() {
    executor = LocalExecutor.start(new ExecutorConfig(2, 100), Runnable::run);
  }

  @AfterAll
  static void close() {
    executor.close();
  }

  private static void load(String name, String inputs, String outputs) throws Exception {
    Manifest manifest = manifest("onnx", name + ".onnx", inputs, outputs);
    await(executor.load(id(name), manifest, ModelFixtures.RESOURCES, Device.CPU));
  }

  @Test
  void returnsTheRowsOfAZipMapInTheOrderOfItsClasses() throws Exception {
    load("zipmap", "x:FP32[-1,3]", "probabilities:FP32[-1,-1]");

    Tensor rows = ModelFixtures.floats("x", List.of(2L, 3L), 1, 2, 3, 4, 5, 6);
    Tensor answer = infer(executor, request(id("zipmap"), rows)).outputs().get(0);

    assertThat(answer.shape()).containsExactly(2L, 3L);
    assertThat(ModelFixtures.floats(answer)).containsExactly(-1, -2, -3, -4, -5, -6);
  }

  @Test
  void anOptionalInputHasItsDefaultUnlessARequestSetsIt() throws Exception {
    assertThat(OptionalInputs.find(ModelFixtures.RESOURCES.resolve("optional.onnx")))
        .containsExactly("gain");
    Manifest manifest =
        manifest(
            "onnx",
            "optional.onnx",
            "x:FP32[-1]",
            "y:FP32[-1]",
            Map.of(OptionalInputs.PARAMETER, "gain"));
    await(executor.load(id("optional"), manifest, ModelFixtures.RESOURCES, Device.CPU));
    Tensor x = ModelFixtures.floats("x", List.of(1L), 3);
    Tensor gain = ModelFixtures.floats("gain", List.of(1L), 5);

    assertThat(ModelFixtures.floats(infer(executor, request(id("optional"), x)).outputs().get(0)))
        .containsExactly(6);
    assertThat(
            ModelFixtures.floats(
                infer(executor, request(id("optional"), gain, x)).outputs().get(0)))
        .containsExactly(15);
  }

  @Test
  void loadsAModelThatRefusesUnknownCategories() throws Exception {
    load("categories", "mood:BYTES[-1]", "probabilities:FP32[-1,-1]");
    Tensor known = ByteStrings.ofTexts("mood", List.of(1L), List.of("ok"));
    Tensor unknown = ByteStrings.ofTexts("mood", List.of(1L), List.of("fine"));

    Tensor answer = infer(executor, request(id("categories"), known)).outputs().get(0);
    InferenceException failure = infer(executor, request(id("categories"), unknown)).failure();

    assertThat(ModelFixtures.floats(answer)).containsExactly(0, 1);
    assertThat(failure.code()).isEqualTo(Code.INVALID_ARGUMENT);
    assertThat(failure).hasMessageContaining("an input has an unknown category");
  }

  @Test
  void lowersWordsWhateverLocalesTheMachineHas() throws Exception {
    load("words", "text:BYTES[-1]", "probabilities:FP32[-1,-1]");

    Tensor words = ByteStrings.ofTexts("text", List.of(2L), List.of("\u0414\u0410", "\u00dcBER"));
    Tensor answer = infer(executor, request(id("words"), words)).outputs().get(0);

    assertThat(ModelFixtures.floats(answer)).containsExactly(0, 1, 1, 0);
  }

  @Test
  void answersABatchOfDigitsAsPyTorchDoes() throws Exception {
    JsonNode test =
        new ObjectMapper().readTree(ModelFixtures.DEPLOYED.resolve("digits-test.json").toFile());
    Manifest manifest =
        manifest("onnx", "digits.onnx", "pixels:FP32[-1,1,8,8]", "logits:FP32[-1,10]");
    await(executor.load(id("digits"), manifest, ModelFixtures.DEPLOYED, Device.CPU));
    int images = test.get("images").size();
    float[] pixels = new float[images * 64];
    for (int i = 0; i < pixels.length; i++) {
      pixels[i] =
          test.get("images").get(i / 64).get(i % 64).floatValue() / test.get("scale").floatValue();
    }

    Tensor input = floats("pixels", List.of((long) images, 1L, 8L, 8L), pixels);
    float[] logits = floats(infer(executor, request(id("digits"), input)).outputs().get(0));

    assertThat(logits).hasSize(images * 10);
    for (int i = 0; i < logits.length; i++) {
      float expected = test.get("logits").get(i / 10).get(i % 10).floatValue();
      assertThat(logits[i]).isCloseTo(expected, within(1e-5f));
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {3, 0})
  void passesEachDatatypeThroughUnchanged(long batch) throws Exception {
    load("types", specs("in_"), specs("out_"));
    List<Tensor> inputs = new ArrayList<>();
    for (Datatype type : TYPES) {
      Tensor zeros =
          Tensors.zeros(TensorSpec.parse("in_" + type + ":" + type + "[-1,2]"), batch, 1);
      for (int i = 0; type != Datatype.BYTES && i < zeros.data().remaining(); i++) {
        zeros.data().put(i, (byte) (type == Datatype.BOOL ? i & 1 : i));
      }
      inputs.add(zeros);
    }

    List<Tensor> outputs =
        infer(executor, request(id("types"), inputs.toArray(new Tensor[0]))).outputs();

    for (int i = 0; i < TYPES.size(); i++) {
      assertThat(outputs.get(i).name()).isEqualTo("out_" + TYPES.get(i));
      assertThat(outputs.get(i).datatype()).isEqualTo(TYPES.get(i));
      assertThat(outputs.get(i).shape()).containsExactly(batch, 2L);
      assertThat(outputs.get(i).data()).isEqualTo(inputs.get(i).data());
    }
  }

  /** A detector that finds nothing answers no rows; its score is a scalar. */
  @Test
  void supportsMinimumInputSizesAndScalarOrEmptyOutputs() throws Exception {
    load("detector", "audio:FP32[-1,-1]", "found:INT64[-1,2] loudest:FP32[]");
    float[] samples = new float[500];
    samples[450] = 2;

    List<Tensor> loud =
        infer(executor, request(id("detector"), floats("audio", List.of(1L, 500L), samples)))
            .outputs();
    List<Tensor> silent =
        infer(executor, request(id("detector"), floats("audio", List.of(1L, 400L), new float[400])))
            .outputs();

    assertThat(loud.get(0).shape()).containsExactly(50L, 2L);
    assertThat(loud.get(1).shape()).isEmpty();
    assertThat(floats(loud.get(1))).containsExactly(2f);
    assertThat(silent.get(0).shape()).containsExactly(0L, 2L);
    assertThat(silent.get(0).data().remaining()).isZero();
    RecordingListener tooShort =
        infer(
            executor, request(id("detector"), floats("audio", List.of(1L, 399L), new float[399])));
    assertThat(tooShort.failure().code()).isEqualTo(Code.MODEL_FAILED);
  }

  /** Optimum exports image models and text generators with named dimensions. */
  @Test
  void triesSizesThatFitTheNamesOfDimensions() throws Exception {
    load("photo", "pixels:FP32[-1,-1,-1,-1]", "mean:FP32[-1,1,1,1]");
    load("decoder", "ids:INT64[-1,-1] past:INT64[-1,-1] mask:INT64[-1,-1]", "sum:INT64[-1,1]");

    Tensor image = floats("pixels", List.of(1L, 3L, 1L, 2L), 1, 2, 3, 4, 5, 6);
    assertThat(floats(infer(executor, request(id("photo"), image)).outputs().get(0)))
        .containsExactly(10.5f);
  }

  private static String specs(String prefix) {
    return String.join(
        " ", TYPES.stream().map(type -> prefix + type + ":" + type + "[-1,2]").toList());
  }

  @Test
  void joinsTextsOfAnyAlphabet() throws Exception {
    load("text", "a:BYTES[-1] b:BYTES[-1]", "joined:BYTES[-1]");
    Tensor a = text("a", "Grö", "", "\u0000x");
    Tensor b = text("b", "ße 😀", "漢字", "y");
    assertThat(infer(executor, request(id("text"), a, b)).outputs().get(0).data())
        .isEqualTo(text("joined", "Größe 😀", "漢字", "\u0000xy").data());
  }

  /** The model has the texts as constants, so a wrong encoding cannot cancel itself out. */
  @Test
  void passesEmojiAndNulAsUtf8() throws Exception {
    load("marks", "text:BYTES[-1,2]", "same:BOOL[-1,2] joined:BYTES[-1,2]");
    String up = "👍 yes";
    Tensor text =
        ByteStrings.ofTexts("text", List.of(3L, 2L), List.of(up, "a\0b", "👎 yes", "a", "", "ü\0"));

    List<Tensor> outputs = infer(executor, request(id("marks"), text)).outputs();

    assertThat(outputs.get(0).data()).isEqualTo(ByteBuffer.wrap(new byte[] {1, 1, 0, 0, 0, 0}));
    assertThat(ByteStrings.texts(outputs.get(1)))
        .containsExactly(up + up, "a\0ba\0b", "👎 yes" + up, "aa\0b", up, "ü\0a\0b");
  }

  private static Tensor text(String name, String... elements) {
    return bytes(
        name,
        List.of(elements).stream()
            .map(element -> element.getBytes(StandardCharsets.UTF_8))
            .toArray(byte[][]::new));
  }

  private static Tensor bytes(String name, byte[]... elements) {
    ByteBuffer data = ByteBuffer.allocate(1000).order(ByteOrder.LITTLE_ENDIAN);
    for (byte[] element : elements) {
      data.putInt(element.length).put(element);
    }
    return new Tensor(name, Datatype.BYTES, List.of((long) elements.length), data.flip());
  }

  @Test
  void refusesMoreTextsThanFitInTheHeap() throws Exception {
    load("text", "a:BYTES[-1] b:BYTES[-1]", "joined:BYTES[-1]");
    long count = OnnxStrings.MAX_ELEMENTS + 1;
    ByteBuffer empty =
        ByteBuffer.allocate((int) count * Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    Tensor many = new Tensor("a", Datatype.BYTES, List.of(count), empty);
    Tensor more = new Tensor("b", Datatype.BYTES, List.of(count), empty);
    InferenceException failure = infer(executor, request(id("text"), many, more)).failure();
    assertThat(failure.code()).isEqualTo(Code.INVALID_ARGUMENT);
    assertThat(failure).hasMessageContaining("input 'a' has " + count + " elements");
  }

  @Test
  void countsTheTextOfAResultBeforeItIsCopied() throws Exception {
    load("text", "a:BYTES[-1] b:BYTES[-1]", "joined:BYTES[-1]");
    String[] texts = {"x".repeat(1000), "y"};
    try (OnnxTensor result =
        OnnxTensor.createTensor(OrtEnvironment.getEnvironment(), texts, new long[] {2})) {
      assertThat(OnnxStrings.heapBytes(result)).isEqualTo(1001 + 2 * 12);
    }
  }

  @Test
  void refusesTextThatIsNotUtf8() throws Exception {
    load("text", "a:BYTES[-1] b:BYTES[-1]", "joined:BYTES[-1]");
    Tensor latin1 = bytes("a", new byte[] {(byte) 0xfc});
    InferenceException failure =
        infer(executor, request(id("text"), latin1, text("b", "x"))).failure();
    assertThat(failure.code()).isEqualTo(Code.INVALID_ARGUMENT);
    assertThat(failure).hasMessageContaining("input 'a': element 0 is not UTF-8");
  }

  @Test
  @DisabledOnOs(
      value = OS.WINDOWS,
      disabledReason = "reads the environment through Unix's C library")
  void startsTheRuntimeWithoutTelemetry() throws Exception {
    new OnnxBackend(null).start();

    Function getenv = NativeLibrary.getInstance("c").getFunction("getenv");
    assertThat(getenv.invokeString(new Object[] {"ORT_DISABLE_TELEMETRY"}, false)).isEqualTo("1");
  }

  @Test
  void readsExternalWeights() throws Exception {
    load("external", "x:FP32[-1,512]", "y:FP32[-1,512]");
    Tensor x = floats("x", List.of(1L, 512L), new float[512]);
    float[] y = floats(infer(executor, request(id("external"), x)).outputs().get(0));
    assertThat(y[0]).isZero();
    assertThat(y[511]).isEqualTo(511);
  }

  @Test
  void reportsMismatchesBetweenManifestAndFile() {
    assertUnloadable("x:FP32[-1,512]", "z:FP32[-1,512]", "the file has no output 'z'; it has [y]");
    assertUnloadable("x:INT64[-1,512]", "y:FP32[-1,512]", "'x' is declared as INT64");
    assertUnloadable("x:FP32[-1,512]", "y:FP32[-1,7]", "expected shape [-1, 7], got [1, 512]");
  }

  private static void assertUnloadable(String inputs, String outputs, String message) {
    Manifest manifest = manifest("onnx", "external.onnx", inputs, outputs);
    assertUnloadable(manifest, ModelFixtures.RESOURCES, message);
  }

  private static void assertUnloadable(Manifest manifest, Path directory, String message) {
    assertThatThrownBy(() -> await(executor.load(id("bad"), manifest, directory, Device.CPU)))
        .hasMessageContaining(message)
        .satisfies(e -> assertThat(e.getMessage()).hasSizeLessThan(600))
        .extracting(e -> ((InferenceException) e).code())
        .isEqualTo(Code.UNLOADABLE);
  }

  @Test
  void saysHowToGetTheLibrariesForGpus() {
    assertThat(new OnnxBackend(null).gpuObstacle(CARD)).contains("rhizome gpu setup");
    assertThat(new OnnxBackend(scratch).gpuObstacle(CARD)).isNotEmpty();
  }

  @Test
  void refusesAGpuWithLibrariesForTheCpu() {
    Manifest manifest = manifest("onnx", "external.onnx", "x:FP32[-1,512]", "y:FP32[-1,512]");
    OnnxBackend engine = new OnnxBackend(new OnnxRuntime(null, null), () -> List.of(CARD), 1);
    assertThatThrownBy(
            () -> {
              engine.start();
              engine.load(manifest, ModelFixtures.RESOURCES, new Device(0));
            })
        .hasMessageContaining("no libraries for this GPU")
        .extracting(e -> ((InferenceException) e).code())
        .isEqualTo(Code.LOCAL_FAULT);
  }

  @Test
  void refusesOutputsThatAreNoTensors() {
    assertUnloadable(
        manifest("onnx", "sequence.onnx", "x:FP32[-1]", "list:FP32[-1]"),
        ModelFixtures.RESOURCES,
        "output 'list' is not a tensor");
  }

  @Test
  void namesTheVersionThatANewerFileNeeds() throws Exception {
    Manifest manifest = manifest("onnx", "model.onnx", "x:FP32[1]", "y:FP32[1]");
    Path file =
        Files.copy(ModelFixtures.RESOURCES.resolve("text.onnx"), scratch.resolve("model.onnx"));
    byte[] opsetField = {0x42, 2, 0x10, 99};
    Files.write(file, opsetField, StandardOpenOption.APPEND);
    assertUnloadable(manifest, scratch, "the file needs Opset 99, and this runtime supports up to");
    byte[] irVersionField = {0x08, 98};
    Files.write(file, irVersionField, StandardOpenOption.APPEND);
    assertUnloadable(manifest, scratch, "the file needs IR version 98");
  }

  @Test
  void refusesAFileThatIsNoModel() throws Exception {
    Manifest manifest = manifest("onnx", "model.onnx", "x:FP32[1]", "y:FP32[1]");
    assertUnloadable(manifest, scratch, "model file 'model.onnx' is missing");
    Files.writeString(scratch.resolve("model.onnx"), "no model at all");
    assertUnloadable(manifest, scratch, "cannot load it");
  }

  @Test
  void reportsTheRuntimesErrorForAWrongSize() {
    assertUnloadable("x:FP32[-1,-1]", "y:FP32[-1,-1]", "index: 1 Got: 1 Expected: 512");
  }
}
