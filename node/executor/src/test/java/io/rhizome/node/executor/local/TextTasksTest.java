// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.id;
import static io.rhizome.node.executor.ModelFixtures.infer;
import static io.rhizome.node.executor.ModelFixtures.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Executor.Call;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.RecordingListener;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests text tasks with the tiny repositories in {@code resources/tasks}. */
class TextTasksTest {
  private static final Path REPOSITORIES = Path.of("src", "test", "resources", "tasks");
  private static final List<TensorSpec> TOKENS =
      specs("input_ids:INT64[-1,-1] attention_mask:INT64[-1,-1]");
  private static final List<TensorSpec> HIDDEN = specs("last_hidden_state:FP32[-1,-1,4]");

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

  private static List<TensorSpec> specs(String text) {
    return Stream.of(text.split(" ")).map(TensorSpec::parse).toList();
  }

  /** Loads a repository as a node gets it: with the files that its manifest names. */
  private TaskSpec load(String name, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws Exception {
    return load(executor, "onnx", name, inputs, outputs);
  }

  private TaskSpec load(
      LocalExecutor into,
      String engine,
      String name,
      List<TensorSpec> inputs,
      List<TensorSpec> outputs)
      throws Exception {
    TaskFiles files = TaskFiles.in(REPOSITORIES.resolve(name));
    TaskType type = TaskType.of(files).orElseThrow();
    TaskSpec task = type.describe(files, inputs, outputs);
    TreeMap<String, Path> all = new TreeMap<>(files.needed(type));
    all.put("model.onnx", REPOSITORIES.resolve(name).resolve("onnx/model.onnx"));
    List<Manifest.File> described = new ArrayList<>();
    for (var file : all.entrySet()) {
      Files.copy(file.getValue(), scratch.resolve(file.getKey()));
      described.add(new Manifest.File(file.getKey(), 1, id(file.getKey())));
    }
    Manifest manifest =
        new Manifest(
            name,
            1,
            engine,
            described,
            inputs,
            outputs,
            new TreeMap<>(),
            List.of(),
            List.of(),
            task);
    await(into.load(id(name), manifest, scratch, Device.CPU));
    return task;
  }

  private static Tensor texts(String name, String... texts) {
    return ByteStrings.ofTexts(name, List.of((long) texts.length), List.of(texts));
  }

  @Test
  void embedsEachTextOfABatchAsIfItWereAlone() throws Exception {
    TaskSpec task = load("embedding", TOKENS, HIDDEN);
    assertThat(task.name()).isEqualTo("feature-extraction");
    assertThat(task.inputs()).hasToString("[text:BYTES[-1]]");
    assertThat(task.outputs()).hasToString("[embedding:FP32[-1,4]]");

    Tensor batch = answer("embedding", texts("text", "Cat", "the kitten sleeps", "dog"));

    assertThat(batch.name()).isEqualTo("embedding");
    assertThat(batch.shape()).containsExactly(3L, 4L);
    assertThat(floats(batch)).containsExactly(1, 0, 0, 0, 1, 0, 0, 0, 0, 1, 0, 0);
  }

  @Test
  void loadsAnEmbedderWhoseFileHasASecondOutput() throws Exception {
    Backend bert =
        new Backend() {
          @Override
          public String name() {
            return "bert";
          }

          @Override
          public LoadedModel load(Manifest manifest, Path directory, Device device) {
            return inputs -> {
              List<Long> shape = inputs.get(0).shape();
              return List.of(
                  ones("last_hidden_state", List.of(shape.get(0), shape.get(1), 4L)),
                  ones("pooler_output", List.of(shape.get(0), 4L)));
            };
          }
        };
    List<TensorSpec> outputs = specs("last_hidden_state:FP32[-1,-1,4] pooler_output:FP32[-1,4]");

    try (LocalExecutor own = new SteppedClocks().start(new ExecutorConfig(1, 1), bert)) {
      assertThat(load(own, "bert", "embedding", TOKENS, outputs).name())
          .isEqualTo("feature-extraction");
    }
  }

  private static Tensor ones(String name, List<Long> shape) {
    return TrialValues.fill(new TensorSpec(name, Datatype.FP32, shape), shape, () -> 1);
  }

  @Test
  void takesTextsWithTheBatchDimensionOfTritonsClients() throws Exception {
    load("embedding", TOKENS, HIDDEN);

    Tensor column = ByteStrings.ofTexts("text", List.of(2L, 1L), List.of("Cat", "dog"));

    assertThat(answer("embedding", column))
        .isEqualTo(answer("embedding", texts("text", "Cat", "dog")));
  }

  @Test
  void aClassifierReadsBothTextsOfAPair() throws Exception {
    load("sentiment", TOKENS, specs("logits:FP32[-1,2]"));
    Tensor table = ByteStrings.ofTexts("text", List.of(2L, 2L), List.of("a", "good", "a", "bad"));

    Tensor pairs = answer("sentiment", texts("text_pair", "good", "bad"), texts("text", "a", "a"));

    assertThat(answer("sentiment", table)).isEqualTo(pairs);
    assertThat(pairs).isNotEqualTo(answer("sentiment", texts("text", "a", "a")));
  }

  @Test
  void textsOfSeveralRequestsShareACall() throws Exception {
    load("embedding", TOKENS, HIDDEN);
    RecordingListener cat = new RecordingListener();
    RecordingListener others = new RecordingListener();

    var _ =
        executor.inferTogether(
            List.of(
                new Call(request(id("embedding"), texts("text", "Cat")), cat),
                new Call(
                    request(id("embedding"), texts("text", "the kitten sleeps", "dog")), others)));

    assertThat(floats(cat.outputs().get(0))).containsExactly(1, 0, 0, 0);
    assertThat(floats(others.outputs().get(0))).containsExactly(1, 0, 0, 0, 0, 1, 0, 0);
  }

  @Test
  void tellsEachRequestOfABatchWhichOfItsTextsWereCut() throws Exception {
    load("embedding", TOKENS, HIDDEN);
    RecordingListener whole = new RecordingListener();
    RecordingListener cut = new RecordingListener();

    var _ =
        executor.inferTogether(
            List.of(
                new Call(request(id("embedding"), texts("text", "cat cat cat cat")), whole),
                new Call(request(id("embedding"), texts("text", "dog", "a ".repeat(5))), cut)));

    assertThat(whole.truncated()).isEmpty();
    assertThat(cut.truncated()).containsExactly(1);
    assertThat(whole.outputs()).hasSize(1);
    assertThat(cut.outputs()).hasSize(1);
  }

  /** The repository's limit is 6 tokens. The tokenizer file sets 5, with padding to 8. */
  @Test
  void cutsTextsAtTheLengthThatTheRepositoryStates() throws Exception {
    load("embedding", TOKENS, HIDDEN);

    Tensor embedding = answer("embedding", texts("text", "cat cat cat dog dog dog"));

    float length = (float) Math.sqrt(10);
    assertThat(floats(embedding))
        .containsExactly(new float[] {3 / length, 1 / length, 0, 0}, within(1e-6f));
  }

  @Test
  void namesTheClassesOfATextTheLikeliestFirst() throws Exception {
    TaskSpec task = load("sentiment", TOKENS, specs("logits:FP32[-1,2]"));
    assertThat(task.outputs()).hasToString("[classification:BYTES[-1,2]]");

    Tensor classes = answer("sentiment", texts("text", "a good film", "bad bad film . the dog"));

    assertThat(classes.shape()).containsExactly(2L, 2L);
    assertThat(ByteStrings.texts(classes))
        .containsExactly(
            "0.982014:1:POSITIVE",
            "0.017986:0:NEGATIVE",
            "0.999665:0:NEGATIVE",
            "0.000335:1:POSITIVE");
  }

  @Test
  void scoresTextsForAQuery() throws Exception {
    TaskSpec task = load("ranking", TOKENS, specs("logits:FP32[-1,1]"));
    assertThat(task.inputs()).hasToString("[query:BYTES[1], text:BYTES[-1]]");

    Tensor scores = answer("ranking", texts("query", "who"), texts("text", "a dog", "a cat . cat"));

    assertThat(floats(scores)).containsExactly(0, 2);
  }

  /** The model counts cats. Of its 16 tokens, 13 are left for the two texts. */
  @Test
  void givesTheOddTokenToTheLongerOfTwoLongTexts() throws Exception {
    load("ranking", TOKENS, specs("logits:FP32[-1,1]"));

    Tensor scores =
        answer(
            "ranking",
            texts("query", "dog ".repeat(3_000)),
            texts("text", "cat ".repeat(2_000), "cat ".repeat(4_000)));

    assertThat(floats(scores)).containsExactly(6, 7);
  }

  @Test
  void findsEntitiesAndTheirOffsets() throws Exception {
    load("entities", TOKENS, specs("logits:FP32[-1,-1,5]"));

    Tensor entities =
        answer("entities", texts("text", "\ud83d\ude00 Ada  Lovelace lived in London", "the cat"));

    assertThat(ByteStrings.texts(entities))
        .containsExactly(
            "[{\"label\":\"PER\",\"score\":0.999507,\"text\":\"Ada "
                + " Lovelace\",\"start\":2,\"end\":15},"
                + "{\"label\":\"LOC\",\"score\":0.999507,\"text\":\"London\",\"start\":25,\"end\":31}]",
            "[]");
  }

  /** The second text has its answer in the third window of 16 tokens. */
  @Test
  void answersAQuestionOutOfEachText() throws Exception {
    load("answers", TOKENS, specs("start_logits:FP32[-1,-1] end_logits:FP32[-1,-1]"));
    String filler = "the dog sleeps . a cat sleeps . the film . ";

    List<Tensor> outputs =
        infer(
                executor,
                request(
                    id("answers"),
                    texts("question", "Where?"),
                    texts("text", "Ada lived in  London.", filler + filler + "in Paris", "")))
            .outputs();

    assertThat(ByteStrings.texts(outputs.get(0))).containsExactly("in  London", "in Paris", "");
    assertThat(floats(outputs.get(1))[0]).isGreaterThan(0.99f);
    assertThat(floats(outputs.get(1))[2]).isZero();
    InferenceException failure =
        infer(executor, request(id("answers"), texts("question", filler), texts("text", "the cat")))
            .failure();
    assertThat(failure)
        .hasMessage("input 'question': 14 tokens including special tokens, at most 10 are allowed");
  }

  private static Tensor answer(String model, Tensor... inputs) throws Exception {
    List<Tensor> outputs = infer(executor, request(id(model), inputs)).outputs();
    assertThat(outputs).hasSize(1);
    return outputs.get(0);
  }

  @Test
  void takesTheModelsOwnTensorsAsWell() throws Exception {
    load("embedding", TOKENS, HIDDEN);
    ByteBuffer ids = ByteBuffer.allocate(2 * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    ids.putLong(0, 8);

    RecordingListener answer =
        infer(
            executor,
            request(
                id("embedding"),
                new Tensor("input_ids", Datatype.INT64, List.of(1L, 2L), ids),
                new Tensor("attention_mask", Datatype.INT64, List.of(1L, 2L), ids)));

    assertThat(answer.outputs()).hasSize(1);
    assertThat(answer.outputs().get(0).name()).isEqualTo("last_hidden_state");
    assertThat(floats(answer.outputs().get(0))).containsExactly(0, 4, 0, 0, 0, 0, 0, 99);
  }

  @Test
  void namesTheInputThatIsWrong() throws Exception {
    load("embedding", TOKENS, HIDDEN);

    refuses(texts("texts", "a"), "unknown input 'texts'; expected [text]");
    refuses(floats("text", List.of(1L), 1), "input 'text': expected datatype BYTES, got FP32");
    byte[] latin1 = {'M', (byte) 0xfc, 'n'};
    refuses(
        ByteStrings.tensor("text", List.of(2L), List.of(new byte[0], latin1)),
        "input 'text': element 1 is not valid UTF-8");
    refuses(
        ByteStrings.ofTexts("text", List.of(0L), List.of()),
        "input 'text' has 0 elements, 1 to 16384 per request are allowed");
  }

  private static void refuses(Tensor input, String message) throws InterruptedException {
    InferenceException failure = infer(executor, request(id("embedding"), input)).failure();
    assertThat(failure.code()).isEqualTo(Code.INVALID_ARGUMENT);
    assertThat(failure).hasMessageContaining(message);
  }

  @Test
  void saysWhyAModelHasNoTask() throws Exception {
    TaskFiles files = TaskFiles.in(REPOSITORIES.resolve("embedding"));
    TaskType type = TaskType.of(files).orElseThrow();

    assertThatIllegalArgumentException()
        .isThrownBy(() -> type.describe(files, specs("pixels:FP32[-1,3,8,8]"), HIDDEN))
        .withMessageContaining("pixels:FP32[-1,3,8,8] is not a token tensor");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> type.describe(files, TOKENS, specs("pooled:FP32[-1,4]")))
        .withMessageContaining("no output has vectors of tokens");
    assertThat(TaskType.of(TaskFiles.in(scratch))).isEmpty();
  }
}
