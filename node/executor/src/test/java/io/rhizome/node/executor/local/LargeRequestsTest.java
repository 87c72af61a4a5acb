// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.id;
import static io.rhizome.node.executor.ModelFixtures.infer;
import static io.rhizome.node.executor.ModelFixtures.request;
import static io.rhizome.node.executor.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.Executor.Call;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.FakeGauge;
import io.rhizome.node.executor.Headroom;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.JoinedOutputs;
import io.rhizome.node.executor.ModelFixtures;
import io.rhizome.node.executor.RecordingListener;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.backend.OnnxBackend;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that large requests run in parts, with the tiny repositories in {@code resources/tasks}.
 */
@Tag("slow")
class LargeRequestsTest {
  private static final Path REPOSITORIES = Path.of("src", "test", "resources", "tasks");
  private static final String TOKENS = "input_ids:INT64[-1,-1] attention_mask:INT64[-1,-1]";
  private static final String HIDDEN = "last_hidden_state:FP32[-1,-1,4]";
  private static final List<String> SAMPLES =
      List.of("cat", "a good film", "ada lovelace lived in london . ".repeat(4), "", "bad dog");

  /** The shape of the first input of each model call since the load. */
  private final List<List<Long>> calls = new CopyOnWriteArrayList<>();

  private volatile Runnable afterCall = () -> {};
  private volatile UnaryOperator<List<Tensor>> mediaModel = inputs -> inputs;
  private final SteppedClocks clocks = new SteppedClocks();
  private LocalExecutor executor = clocks.start(new ExecutorConfig(1, 10), new WatchedEngine());

  @TempDir Path folder;

  /** Runs the ONNX file if there is one, else {@link #mediaModel}. */
  private final class WatchedEngine implements Backend {
    private final OnnxBackend onnx = new OnnxBackend(null);

    @Override
    public String name() {
      return "onnx";
    }

    @Override
    public LoadedModel load(Manifest manifest, Path directory, Device device)
        throws InferenceException {
      onnx.start();
      LoadedModel model =
          Files.exists(directory.resolve("model.onnx"))
              ? onnx.load(manifest, directory, device)
              : inputs -> mediaModel.apply(inputs);
      return new LoadedModel() {
        @Override
        public List<Tensor> run(List<Tensor> inputs) throws InferenceException {
          calls.add(inputs.get(0).shape());
          List<Tensor> outputs = model.run(inputs);
          afterCall.run();
          return outputs;
        }

        @Override
        public void close() {
          model.close();
        }
      };
    }
  }

  @AfterEach
  void close() {
    executor.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          embedding |          | last_hidden_state:FP32[-1,-1,4]
          sentiment |          | logits:FP32[-1,2]
          entities  |          | logits:FP32[-1,-1,5]
          ranking   | query    | logits:FP32[-1,1]
          answers   | question | start_logits:FP32[-1,-1] end_logits:FP32[-1,-1]
          """)
  void answersManyTextsInPartsAsInOneCall(String repository, String first, String outputs)
      throws Exception {
    copy(repository);
    load(TOKENS, outputs);
    List<Tensor> once = ask(first, SAMPLES);
    assertThat(calls).hasSize(1);

    List<Tensor> many =
        ask(first, Collections.nCopies(300, SAMPLES).stream().flatMap(List::stream).toList());

    assertThat(many).isEqualTo(BatchRows.join(Collections.nCopies(300, once)));
    assertThat(calls)
        .hasSizeGreaterThan(4)
        .allSatisfy(shape -> assertThat(shape.get(0) * shape.get(1)).isLessThanOrEqualTo(2_048));
  }

  @Test
  void runsTextsOfSimilarLengthTogetherAndAnswersInTheirOrder() throws Exception {
    executor.close();
    executor = clocks.start(new ExecutorConfig(4, 10), new WatchedEngine());
    copy("embedding");
    write("sentence_bert_config.json", "{\"max_seq_length\":256}");
    load(TOKENS, HIDDEN);
    List<String> texts = List.of("cat", "dog ".repeat(100), "dog", "cat ".repeat(200));
    List<List<Tensor>> alone = new ArrayList<>();
    for (String text : texts) {
      alone.add(ask(null, List.of(text)));
    }
    calls.clear();

    assertThat(ask(null, texts)).isEqualTo(BatchRows.join(alone));
    assertThat(calls)
        .containsExactlyInAnyOrder(List.of(1L, 202L), List.of(1L, 102L), List.of(2L, 3L));
  }

  @Test
  void runsEachTextAloneIfTheModelMixesRows() throws Exception {
    copy("sentiment");
    Files.delete(folder.resolve("model.onnx"));
    mediaModel =
        inputs -> {
          Tensor logits = zeros("logits:FP32[-1,2]", BatchRows.count(inputs));
          logits.data().putFloat(0, 1);
          return List.of(logits);
        };
    load(TOKENS, "logits:FP32[-1,2]");
    List<List<Tensor>> alone = new ArrayList<>();
    for (String text : SAMPLES) {
      alone.add(ask(null, List.of(text)));
    }

    assertThat(ask(null, SAMPLES)).isEqualTo(BatchRows.join(alone));
  }

  @Test
  void readsAsManyTokensAsTheModelDeclaresOneTextACall() throws Exception {
    copy("embedding");
    write("sentence_bert_config.json", "{\"max_seq_length\":8192}");
    write("config.json", "{\"architectures\":[\"BertModel\"],\"num_attention_heads\":1}");
    load(TOKENS, HIDDEN);

    List<Tensor> outputs =
        ask(null, List.of("the ".repeat(8_189) + "dog cat", "the ".repeat(3_000) + "cat"));

    assertThat(floats(outputs.get(0))).containsExactly(0, 1, 0, 0, 1, 0, 0, 0);
    assertThat(calls).containsExactly(List.of(1L, 8_192L), List.of(1L, 3_003L));
  }

  @AfterEach
  void removeTheMemoryLimit() {
    new Headroom(null).install();
  }

  @Test
  void refusesATextWhoseAttentionDoesNotFitInMemory() throws Exception {
    FakeGauge machine = new FakeGauge();
    machine.freeMib = 8_192;
    new Headroom(machine).install();
    copy("embedding");
    write("sentence_bert_config.json", "{\"max_seq_length\":8192}");
    write("config.json", "{\"architectures\":[\"BertModel\"],\"num_attention_heads\":10000}");
    load(TOKENS, HIDDEN);

    InferenceException failure =
        infer(executor, request(id("m"), texts("text", List.of("cat ".repeat(9_000))))).failure();

    assertThat(failure.code()).isEqualTo(Code.INVALID_ARGUMENT);
    assertThat(failure).hasMessageContaining("cannot fit even alone");
    assertThat(calls).isEmpty();
  }

  @Test
  void aShortTextRunsWhileLongOnesWaitForTheirTurn() throws Exception {
    executor.close();
    executor = new LocalExecutor(new ExecutorConfig(2, 10), List.of(new WatchedEngine()));
    copy("embedding");
    write("sentence_bert_config.json", "{\"max_seq_length\":8192}");
    write("config.json", "{\"architectures\":[\"BertModel\"],\"num_attention_heads\":1}");
    load(TOKENS, HIDDEN);
    Tensor longText = texts("text", List.of("cat ".repeat(9_000)));
    CompletableFuture<Void> gate = new CompletableFuture<>();
    afterCall = gate::join;
    try {
      for (int i = 0; i < 2; i++) {
        new Thread(
                () -> {
                  var _ = infer(executor, request(id("m"), longText));
                })
            .start();
      }
      await().until(() -> executor.inFlight() == 2 && calls.size() == 1);
      new Thread(
              () -> {
                var _ = infer(executor, request(id("m"), texts("text", List.of("cat"))));
              })
          .start();

      await().until(() -> calls.size() == 2);
      assertThat(calls).containsExactly(List.of(1L, 8_192L), List.of(1L, 3L));
    } finally {
      gate.complete(null);
    }
  }

  @Test
  void refusesATextThatIsTooLongForQuestions() throws Exception {
    copy("answers");
    load(TOKENS, "start_logits:FP32[-1,-1] end_logits:FP32[-1,-1]");
    Tensor question = texts("question", List.of("where"));
    Tensor text = texts("text", List.of("cat", "cat ".repeat(16_385)));

    assertThat(infer(executor, request(id("m"), question, text)).failure())
        .hasMessageContaining("element 1 is too long, at most 16384 tokens");
  }

  @Test
  void runsRawTokensInParts() throws Exception {
    copy("embedding");
    load(TOKENS, HIDDEN);
    Tensor[] inputs =
        specs(TOKENS).stream().map(spec -> Tensors.zeros(spec, 9, 512)).toArray(Tensor[]::new);

    List<Tensor> outputs = infer(executor, request(id("m"), inputs)).outputs();

    assertThat(outputs.get(0).shape()).containsExactly(9L, 512L, 4L);
    assertThat(calls)
        .extracting(shape -> shape.get(0))
        .containsExactlyElementsOf(Collections.nCopies(9, 1L));
  }

  @Test
  void stopsBetweenPartsWhenCancelled() throws Exception {
    copy("embedding");
    load(TOKENS, HIDDEN);
    CompletableFuture<Cancellable> handle = new CompletableFuture<>();
    afterCall = () -> handle.join().cancel();
    RecordingListener answer = new RecordingListener();

    handle.complete(executor.infer(request(id("m"), cats(5_000)), answer));

    assertThat(answer.failure().code()).isEqualTo(Code.CANCELLED);
    assertThat(calls).hasSize(1);
  }

  @Test
  void goesOnWhileOneRequestOfABatchIsWanted() throws Exception {
    copy("embedding");
    load(TOKENS, HIDDEN);
    CompletableFuture<Cancellable> handle = new CompletableFuture<>();
    afterCall = () -> handle.join().cancel();
    RecordingListener left = new RecordingListener();
    RecordingListener waiting = new RecordingListener();
    List<Call> batch =
        Stream.of(left, waiting).map(to -> new Call(request(id("m"), cats(1_000)), to)).toList();

    handle.complete(executor.inferTogether(batch).get(0));

    assertThat(left.failure().code()).isEqualTo(Code.CANCELLED);
    assertThat(waiting.outputs().get(0).shape()).containsExactly(1_000L, 4L);
  }

  @Test
  void stopsBetweenPartsAtTheDeadline() throws Exception {
    copy("embedding");
    load(TOKENS, HIDDEN);
    long deadline = clocks.nowNanos() + 1;
    afterCall = () -> clocks.pass(1);

    RecordingListener answer =
        infer(executor, new Executor.Inference(id("m"), List.of(cats(5_000)), List.of(), deadline));

    assertThat(answer.failure().code()).isEqualTo(Code.DEADLINE_EXCEEDED);
    assertThat(calls).hasSize(1);
  }

  @Test
  void runsImagesInParts() throws Exception {
    mediaModel = inputs -> firstOfEachRow("logits:FP32[-1,2]", inputs);

    assertThat(classifyImages(13).shape()).containsExactly(13L, 2L);
    assertThat(calls)
        .extracting(shape -> shape.get(0))
        .containsExactlyElementsOf(Collections.nCopies(13, 1L));
  }

  @Test
  void runsTensorsInOneCallIfOutputsHaveNoRowForEach() throws Exception {
    mediaModel = inputs -> List.of(zeros("logits:FP32[-1,2]", 1));
    classifyImages(1);
    calls.clear();
    Tensor pixels = zeros("pixel_values:FP32[-1,3,224,224]", 13);

    assertThat(infer(executor, request(id("m"), pixels)).outputs().get(0).shape())
        .containsExactly(1L, 2L);
    assertThat(calls).extracting(shape -> shape.get(0)).containsExactly(13L);
  }

  @Test
  void runsEachImageAloneIfTheModelFailsTheBatchTrial() throws Exception {
    mediaModel = inputs -> List.of(zeros("logits:FP32[-1,2]", 1));

    assertThat(classifyImages(100).shape()).containsExactly(100L, 2L);
    assertThat(calls).extracting(shape -> shape.get(0)).hasSize(100).containsOnly(1L);
  }

  @ParameterizedTest
  @CsvSource({"0, 13", "1, 1"})
  void splitsRandomRowsOnlyIfThatKeepsTheModelsOwnAnswer(float carried, int parts)
      throws Exception {
    mediaModel =
        inputs -> {
          Tensor own = firstOfEachRow("logits:FP32[-1,2]", inputs).get(0);
          float[] sums = floats(own);
          for (int i = 2; i < sums.length; i++) {
            sums[i] += carried * sums[i - 2];
          }
          return List.of(floats(own.name(), own.shape(), sums));
        };
    classifyImages(1);
    calls.clear();
    TensorSpec spec = TensorSpec.parse("pixel_values:FP32[13,3,224,224]");
    Tensor pixels = TrialValues.UNIT.draw(spec, spec.shape(), new SplittableRandom(7));

    assertThat(infer(executor, request(id("m"), pixels)).outputs())
        .isEqualTo(mediaModel.apply(List.of(pixels)));
    assertThat(calls).hasSize(parts);
  }

  @Test
  void runsRecordingsInParts() throws Exception {
    write("config.json", "{\"architectures\":[\"Wav2Vec2ForCTC\"]}");
    write("preprocessor_config.json", "{}");
    write("vocab.json", "{\"<pad>\":0,\"A\":1}");
    mediaModel = inputs -> firstOfEachRow("logits:FP32[-1,1,2]", inputs);
    load("input_values:FP32[-1,-1]", "logits:FP32[-1,-1,2]");
    Tensor samples = Tensors.zeros(TensorSpec.parse("input_values:FP32[-1,-1]"), 5, 160_000);

    assertThat(infer(executor, request(id("m"), samples)).outputs().get(0).shape())
        .containsExactly(5L, 1L, 2L);
    assertThat(calls)
        .extracting(shape -> shape.get(0))
        .containsExactlyElementsOf(Collections.nCopies(5, 1L));
  }

  @Test
  void refusesAnAnswerThatCannotFitAfterItsFirstPart() {
    JoinedOutputs joined = new JoinedOutputs(Runtime.getRuntime().maxMemory() / 8);

    assertThatThrownBy(() -> joined.add(0, 4, List.of(zeros("y:FP32[-1,2]", 4))))
        .hasMessageContaining("send fewer at once");
  }

  @Test
  void aLargeCallWaitsForTheOneBeforeItUntilItIsUnwanted() throws Exception {
    WorkingMemory memory = new WorkingMemory(waiting -> {});
    StopSignal raised = new StopSignal(() -> true);
    LongFunction<String> other =
        bytes -> {
          try {
            return memory.run(bytes, bytes, raised, () -> "ran");
          } catch (InferenceException e) {
            return e.code().name();
          }
        };

    List<String> outcomes =
        memory.run(
            WorkingMemory.LARGE_BYTES,
            WorkingMemory.LARGE_BYTES,
            StopSignal.never(),
            () ->
                CompletableFuture.supplyAsync(
                        () -> List.of(other.apply(1), other.apply(WorkingMemory.LARGE_BYTES)))
                    .join());

    assertThat(outcomes).containsExactly("ran", "CANCELLED");
    assertThat(other.apply(WorkingMemory.LARGE_BYTES)).isEqualTo("ran");
  }

  @Test
  void abortsAnOnnxCall() throws Exception {
    OnnxBackend engine = new OnnxBackend(null);
    engine.start();
    Manifest manifest =
        ModelFixtures.manifest("onnx", "external.onnx", "x:FP32[-1,512]", "y:FP32[-1,512]");
    List<Tensor> inputs = List.of(zeros("x:FP32[-1,512]", 1));
    try (LoadedModel model = engine.load(manifest, ModelFixtures.RESOURCES, Device.CPU)) {
      assertThatThrownBy(() -> model.run(inputs, new StopSignal(() -> true)))
          .hasMessageContaining("terminate");
      assertThat(model.run(inputs)).hasSize(1);
    }
  }

  private Tensor classifyImages(int count) throws Exception {
    write("config.json", "{\"architectures\":[\"ResNetForImageClassification\"]}");
    write(
        "preprocessor_config.json",
        "{\"image_mean\":[0,0,0],\"image_std\":[1,1,1],\"size\":{\"height\":224,\"width\":224}}");
    load("pixel_values:FP32[-1,3,224,224]", "logits:FP32[-1,2]");
    byte[] photo = Files.readAllBytes(REPOSITORIES.resolveSibling("images").resolve("large.png"));
    Tensor images =
        ByteStrings.tensor("image", List.of((long) count), Collections.nCopies(count, photo));
    return infer(executor, request(id("m"), images)).outputs().get(0);
  }

  private void copy(String repository) throws Exception {
    Path source = REPOSITORIES.resolve(repository);
    for (String path : TaskType.allFiles()) {
      if (Files.exists(source.resolve(path))) {
        write(path, Files.readString(source.resolve(path)));
      }
    }
    Files.copy(source.resolve("onnx/model.onnx"), folder.resolve("model.onnx"));
  }

  /** Writes a file under its path in a repository and under its name in a manifest. */
  private void write(String path, String content) throws Exception {
    Files.createDirectories(folder.resolve(path).getParent());
    Files.writeString(folder.resolve(path), content);
    Files.writeString(folder.resolve(path.replace('/', '-')), content);
  }

  private void load(String inputs, String outputs) throws Exception {
    TaskFiles files = TaskFiles.in(folder);
    TaskType type = TaskType.of(files).orElseThrow();
    List<Manifest.File> described =
        Stream.concat(files.needed(type).keySet().stream(), Stream.of("model.onnx"))
            .sorted()
            .map(name -> new Manifest.File(name, 1, id(name)))
            .toList();
    Manifest manifest =
        new Manifest(
            "m",
            1,
            "onnx",
            described,
            specs(inputs),
            specs(outputs),
            new TreeMap<>(),
            List.of(),
            List.of(),
            type.describe(files, specs(inputs), specs(outputs)));
    await(executor.load(id("m"), manifest, folder, Device.CPU));
    calls.clear();
  }

  private List<Tensor> ask(@Nullable String first, List<String> texts) throws Exception {
    List<Tensor> inputs = new ArrayList<>(List.of(texts("text", texts)));
    if (first != null) {
      inputs.add(texts(first, List.of("where")));
    }
    return infer(executor, request(id("m"), inputs.toArray(Tensor[]::new))).outputs();
  }

  private static Tensor cats(int count) {
    return texts("text", Collections.nCopies(count, "cat"));
  }

  private static Tensor texts(String name, List<String> texts) {
    return ByteStrings.ofTexts(name, List.of((long) texts.size()), texts);
  }

  /** Answers each row with its first number and a zero. */
  private static List<Tensor> firstOfEachRow(String spec, List<Tensor> inputs) {
    Tensor output = zeros(spec, BatchRows.count(inputs));
    ByteBuffer data = output.data().duplicate();
    BatchRows.parts(inputs, 1)
        .forEach(row -> data.put(row.get(0).data().slice(0, Float.BYTES)).putFloat(0));
    return List.of(output);
  }

  private static Tensor zeros(String spec, long rows) {
    return Tensors.zeros(TensorSpec.parse(spec), rows, 1);
  }

  private static List<TensorSpec> specs(String text) {
    return Stream.of(text.split(" ")).map(TensorSpec::parse).toList();
  }
}
