// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.sound.RecordingTest;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.store.Datatype;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests image and audio tasks with fake model outputs. */
class MediaTasksTest {
  private static final Path PHOTO = Path.of("src", "test", "resources", "images", "large.png");
  private static final List<TensorSpec> IMAGES =
      List.of(TensorSpec.parse("pixel_values:FP32[-1,-1,-1,-1]"));
  private static final String PROCESSOR =
      "{\"image_mean\":[0,0,0],\"image_std\":[1,1,1],\"size\":%s}";

  @TempDir private Path repository;

  @Test
  void namesTheLikeliestClassOfAnImage() throws Exception {
    write("config.json", config("ResNetForImageClassification"));
    write("preprocessor_config.json", PROCESSOR.formatted("{\"height\":4,\"width\":6}"));

    ModelCalls model =
        expecting(List.of(1L, 3L, 4L, 6L), List.of(floats("logits", List.of(1L, 2L), 0, 3)));

    List<Tensor> answer =
        load(IMAGES, "logits:FP32[-1,2]").run(List.of(element("image", photo())), model);

    assertThat(ByteStrings.texts(answer.get(0)))
        .containsExactly("0.952574:1:dog", "0.047426:0:cat");
  }

  @Test
  void refusesAnImageModelWhoseClassesHaveNoNames() throws Exception {
    write("config.json", config("ResNetForImageClassification"));
    write("preprocessor_config.json", PROCESSOR.formatted("{\"height\":4,\"width\":6}"));

    assertThatThrownBy(() -> load(IMAGES, "logits:FP32[-1,1000]"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("config.json names 2 classes");
  }

  /** The image has 36 rows of 48 pixels. The last score of each row means "no object". */
  @Test
  void detectsObjectsWithBoxesInOriginalPixels() throws Exception {
    write("config.json", config("DetrForObjectDetection"));
    write(
        "preprocessor_config.json",
        PROCESSOR.formatted("{\"shortest_edge\":18,\"longest_edge\":100}"));

    ModelCalls model =
        expecting(
            List.of(1L, 3L, 18L, 24L),
            List.of(
                floats("logits", List.of(1L, 2L, 3L), 0, 9, 0, 0, 0, 9),
                floats("pred_boxes", List.of(1L, 2L, 4L), .5f, .5f, .5f, .5f, 0, 0, 1, 1)));

    List<Tensor> answer =
        load(IMAGES, "logits:FP32[-1,2,3] pred_boxes:FP32[-1,2,4]")
            .run(List.of(element("image", photo())), model);

    assertThat(ByteStrings.texts(answer.get(0)))
        .containsExactly(
            "[{\"label\":\"dog\",\"score\":0.999753,"
                + "\"box\":{\"xmin\":12,\"ymin\":9,\"xmax\":36,\"ymax\":27}}]");
  }

  @Test
  void aDetectorsNaNIsAnErrorAndNoEmptyList() throws Exception {
    write("config.json", config("DetrForObjectDetection"));
    write("preprocessor_config.json", PROCESSOR.formatted("{\"height\":4,\"width\":6}"));
    ModelTask task = load(IMAGES, "logits:FP32[-1,1,3] pred_boxes:FP32[-1,1,4]");

    for (float[] row : new float[][] {{Float.NaN, 0.5f}, {9, Float.NaN}}) {
      List<Tensor> outputs =
          List.of(
              floats("logits", List.of(1L, 1L, 3L), 0, row[0], 0),
              floats("pred_boxes", List.of(1L, 1L, 4L), row[1], 0.5f, 0.5f, 0.5f));
      assertThatThrownBy(() -> task.run(List.of(element("image", photo())), tensors -> outputs))
          .hasMessageStartingWith("row 0: the model computed NaN");
    }
  }

  @Test
  void yolosNaNIsAnErrorInBothFormsOfItsOutput() {
    assertThatThrownBy(() -> yolo(List.of(1L, 5L, 1L), 8, 8, 4, 4, Float.NaN))
        .hasMessageStartingWith("row 0: the model computed NaN");
    assertThatThrownBy(() -> yolo(List.of(1L, 1L, 6L), 0, 0, 4, 4, Float.NaN, 0))
        .hasMessageStartingWith("row 0: the model computed NaN");
  }

  @ParameterizedTest
  @CsvSource({"300,false", "301,true"})
  void yoloMarksAnImageWithMoreObjectsThanItLists(int count, boolean marked) throws Exception {
    float[] proposals = new float[5 * count];
    Arrays.fill(proposals, 1);
    for (int i = 0; i < count; i++) {
      proposals[i] = 1 + 2 * (i % 30);
      proposals[count + i] = 16 + 2 * Math.floorDiv(i, 30);
    }

    List<Tensor> answer = yolo(List.of(1L, 5L, (long) count), proposals);

    assertThat(ByteStrings.texts(answer.get(0)).get(0).split("cat", -1)).hasSize(1 + 300);
    assertThat(TruncatedRows.in(answer)).isEqualTo(marked ? List.of(0) : List.of());
  }

  @ParameterizedTest
  @CsvSource({"299,false", "300,true"})
  void yoloMarksAnImageThatFillsTheListOfItsExport(int count, boolean marked) throws Exception {
    float[] objects = new float[300 * 6];
    for (int i = 0; i < count; i++) {
      objects[6 * i + 4] = 1;
    }

    assertThat(TruncatedRows.in(yolo(List.of(1L, 300L, 6L), objects)))
        .isEqualTo(marked ? List.of(0) : List.of());
  }

  @Test
  void aNaNNamesItsRecording() throws Exception {
    write("config.json", "{\"architectures\":[\"Wav2Vec2ForCTC\"]}");
    write("preprocessor_config.json", "{}");
    write("vocab.json", "{\"<pad>\":0,\"A\":1}");
    ModelTask task =
        load(List.of(TensorSpec.parse("input_values:FP32[-1,-1]")), "logits:FP32[-1,-1,2]");
    Tensor audio =
        ByteStrings.tensor("audio", List.of(2L), List.of(wav(16_000, 10), wav(16_000, 20)));
    ModelCalls model =
        tensors ->
            List.of(
                floats(
                    "logits",
                    List.of(1L, 1L, 2L),
                    0,
                    tensors.get(0).shape().get(1) == 20 ? Float.NaN : 1));

    assertThatThrownBy(() -> task.run(List.of(audio), model))
        .hasMessageStartingWith("row 1: the model computed NaN");
  }

  @Test
  void readsTheWordsOfARecording() throws Exception {
    write("config.json", "{\"architectures\":[\"Wav2Vec2ForCTC\"],\"pad_token_id\":0}");
    write("preprocessor_config.json", "{}");
    write("vocab.json", "{\"<pad>\":0,\"<s>\":1,\"|\":2,\"A\":3,\"B\":4}");

    float[] scores = new float[5 * 8];
    int[] heard = {1, 3, 3, 0, 3, 2, 4, 0};
    for (int moment = 0; moment < heard.length; moment++) {
      scores[5 * moment + heard[moment]] = 1;
    }
    ModelCalls model =
        expecting(List.of(1L, 1_600L), List.of(floats("logits", List.of(1L, 8L, 5L), scores)));

    List<Tensor> answer =
        load(List.of(TensorSpec.parse("input_values:FP32[-1,-1]")), "logits:FP32[-1,-1,5]")
            .run(List.of(element("audio", wav(8_000, 800))), model);

    assertThat(ByteStrings.texts(answer.get(0))).containsExactly("AA B");
  }

  @Test
  void recordingsOfUnequalLengthGetTheTranscriptsThatTheyGetAlone() throws Exception {
    write("config.json", "{\"architectures\":[\"Wav2Vec2ForCTC\"]}");
    write("preprocessor_config.json", "{}");
    write("vocab.json", "{\"<pad>\":0,\"A\":1}");
    ModelTask task =
        load(List.of(TensorSpec.parse("input_values:FP32[-1,-1]")), "logits:FP32[-1,-1,2]");
    List<Integer> letters = new Random(1).ints(12, 1, 40).boxed().toList();
    List<byte[]> files = letters.stream().map(count -> wav(16_000, 2 * count)).toList();

    List<Tensor> answer =
        task.run(
            List.of(ByteStrings.tensor("audio", List.of(12L), files)),
            MediaTasksTest::hearALetterInEverySecondSample);

    assertThat(ByteStrings.texts(answer.get(0)))
        .isEqualTo(letters.stream().map("A"::repeat).toList());
  }

  private static List<Tensor> hearALetterInEverySecondSample(List<Tensor> inputs) {
    List<Long> shape = inputs.get(0).shape();
    float[] scores = new float[Math.toIntExact(2 * shape.get(0) * shape.get(1))];
    for (int i = 1; i < scores.length; i += 4) {
      scores[i] = 1;
    }
    return List.of(floats("logits", List.of(shape.get(0), shape.get(1), 2L), scores));
  }

  @Test
  void rejectsOverlongRecordingsAndNonAudioInput() throws Exception {
    write("config.json", "{\"architectures\":[\"Wav2Vec2ForCTC\"]}");
    write("preprocessor_config.json", "{}");
    write("vocab.json", "{\"<pad>\":0,\"A\":1}");
    ModelTask task =
        load(List.of(TensorSpec.parse("input_values:FP32[-1,-1]")), "logits:FP32[-1,-1,2]");

    assertThatThrownBy(
            () -> task.run(List.of(element("audio", wav(1_000, 61_000))), tensors -> List.of()))
        .isInstanceOf(InferenceException.class)
        .hasMessage(
            "input 'audio': element 0: a recording of 61 s, at most 60 are allowed: send it in"
                + " parts");
    byte[] minute = wav(100, 6_000);
    Tensor five = ByteStrings.tensor("audio", List.of(5L), Collections.nCopies(5, minute));
    List<Tensor> silence = List.of(floats("logits", List.of(1L, 1L, 2L), new float[] {1, 0}));
    assertThat(ByteStrings.texts(task.run(List.of(five), tensors -> silence).get(0))).hasSize(5);
    assertThatThrownBy(() -> task.run(List.of(element("audio", photo())), tensors -> List.of()))
        .isInstanceOf(InferenceException.class)
        .hasMessageContaining("neither WAV, AIFF nor AU");
  }

  @Test
  void embedsAnImageThatIsSentAsAFileOrInBase64() throws Exception {
    write("config.json", "{\"architectures\":[\"ViTModel\"],\"model_type\":\"vit\"}");
    write("preprocessor_config.json", PROCESSOR.formatted("{\"height\":4,\"width\":6}"));
    ModelCalls model =
        expecting(
            List.of(1L, 3L, 4L, 6L),
            List.of(floats("last_hidden_state", List.of(1L, 2L, 2L), 1, 2, 3, 4)));
    ModelTask task = load(IMAGES, "last_hidden_state:FP32[-1,2,2]");
    byte[] url =
        ("data:image/png;base64," + Base64.getEncoder().encodeToString(photo()))
            .getBytes(StandardCharsets.UTF_8);

    for (byte[] image : List.of(photo(), Base64.getMimeEncoder().encode(photo()), url)) {
      assertThat(task.run(List.of(element("image", image)), model))
          .containsExactly(floats("embedding", List.of(1L, 2L), 1, 2));
    }
  }

  @Test
  void hearsNothingInARecordingThatIsShorterThanOneFrame() throws Exception {
    write(
        "config.json",
        "{\"architectures\":[\"Wav2Vec2ForCTC\"],\"conv_kernel\":[10,3],\"conv_stride\":[5,2]}");
    write("preprocessor_config.json", "{}");
    write("vocab.json", "{\"<pad>\":0,\"A\":1}");
    Tensor audio =
        ByteStrings.tensor("audio", List.of(2L), List.of(wav(16_000, 19), wav(16_000, 20)));

    List<Tensor> answer =
        load(List.of(TensorSpec.parse("input_values:FP32[-1,-1]")), "logits:FP32[-1,-1,2]")
            .run(List.of(audio), MediaTasksTest::hearALetterInEverySecondSample);

    assertThat(ByteStrings.texts(answer.get(0))).containsExactly("", "A".repeat(10));
  }

  /** Returns a model that checks the shape of its input, and answers with these outputs. */
  private static ModelCalls expecting(List<Long> shape, List<Tensor> outputs) {
    return tensors -> {
      assertThat(tensors.get(0).shape()).isEqualTo(shape);
      return outputs;
    };
  }

  private static String config(String architecture) {
    return "{\"architectures\":[\"%s\"],\"id2label\":{\"0\":\"cat\",\"1\":\"dog\"}}"
        .formatted(architecture);
  }

  private void write(String name, String content) throws IOException {
    Files.writeString(repository.resolve(name), content);
  }

  /** Loads the task that the files define, for a model with these inputs and outputs. */
  private ModelTask load(List<TensorSpec> inputs, String outputs) throws IOException {
    List<TensorSpec> out = List.of(outputs.split(" ")).stream().map(TensorSpec::parse).toList();
    TaskFiles files = TaskFiles.in(repository);
    TaskSpec task = TaskType.of(files).orElseThrow().describe(files, inputs, out);
    List<Manifest.File> described =
        List.of("config.json", "preprocessor_config.json", "vocab.json").stream()
            .filter(name -> Files.exists(repository.resolve(name)))
            .map(name -> new Manifest.File(name, 1, Digest.of(new byte[32])))
            .toList();
    Manifest manifest =
        new Manifest(
            "m", 1, "onnx", described, inputs, out, new TreeMap<>(), List.of(), List.of(), task);
    return TaskType.load(task, manifest, repository, new ImageMemory(64 << 20));
  }

  /** Returns the answer of a YOLO model with one class and this output. */
  private static List<Tensor> yolo(List<Long> shape, float... output) throws Exception {
    TaskFiles files =
        TaskFiles.none().forOnnx(new TreeMap<>(Map.of("names", "{0: 'cat'}", "imgsz", "[64, 64]")));
    Manifest manifest =
        new Manifest(
            "m",
            1,
            "onnx",
            List.of(new Manifest.File("model.onnx", 1, Digest.of(new byte[32]))),
            TestRepository.specs("images:FP32[1,3,64,64]"),
            List.of(new TensorSpec("output0", Datatype.FP32, shape)),
            new TreeMap<>());
    return new YoloDetection(files, manifest, new ImageMemory(64 << 20))
        .run(
            List.of(element("image", photo())),
            tensors -> List.of(floats("output0", shape, output)));
  }

  private static byte[] photo() throws IOException {
    return Files.readAllBytes(PHOTO);
  }

  private static Tensor element(String input, byte[] content) {
    return ByteStrings.tensor(input, List.of(1L), List.of(content));
  }

  private static Tensor floats(String name, List<Long> shape, float... elements) {
    ByteBuffer data =
        ByteBuffer.allocate(elements.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    data.asFloatBuffer().put(elements);
    return new Tensor(name, Datatype.FP32, shape, data);
  }

  /** Returns a silent 16-bit WAV file. */
  private static byte[] wav(int rate, int samples) {
    return RecordingTest.wav(RecordingTest.PCM, 1, rate, 16, 2 * samples).array();
  }
}
