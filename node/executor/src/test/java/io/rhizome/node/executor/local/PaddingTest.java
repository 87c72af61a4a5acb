// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.id;
import static io.rhizome.node.executor.ModelFixtures.request;
import static org.assertj.core.api.Assertions.assertThat;

import ai.djl.huggingface.tokenizers.Encoding;
import ai.djl.huggingface.tokenizers.HuggingFaceTokenizer;
import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Executor.Call;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.RecordingListener;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares joined requests of random, unequal texts with the model called directly for each text.
 */
class PaddingTest {
  private static final Path TOKENIZER =
      Path.of("src/test/resources/tasks/sentiment/tokenizer.json");
  private static final List<String> WORDS = List.of("the", "cat", "dog", "good", "film", "zebra");
  private static final int CLIENTS = 8;
  private static final int TEXTS = 5;

  @TempDir Path folder;

  private volatile boolean sawPadding;

  /** The ways in which a model makes one score of a text's tokens. */
  enum Head {
    MASKED_SUM,
    UNMASKED_MEAN,
    LAST_POSITION,
    CONVOLUTION;

    float score(long[] ids, long[] mask) {
      float sum = 0;
      for (int i = 0; i < ids.length; i++) {
        long next = this == CONVOLUTION && i + 1 < ids.length ? ids[i + 1] + 1 : 0;
        sum += (float) (mask[i] * (ids[i] + next));
      }
      return switch (this) {
        case MASKED_SUM, CONVOLUTION -> sum;
        case UNMASKED_MEAN -> sum / ids.length;
        case LAST_POSITION -> sum + (float) ids[ids.length - 1];
      };
    }
  }

  @ParameterizedTest
  @EnumSource
  void eachClientGetsTheModelsOwnScores(Head head) throws Exception {
    Random random = new Random(1);
    List<Call> calls = new ArrayList<>();
    List<RecordingListener> clients =
        Stream.generate(RecordingListener::new).limit(CLIENTS).toList();
    List<String> texts = Stream.generate(() -> text(random)).limit((long) CLIENTS * TEXTS).toList();
    for (int i = 0; i < CLIENTS; i++) {
      Tensor own =
          ByteStrings.ofTexts(
              "text", List.of((long) TEXTS), texts.subList(i * TEXTS, (i + 1) * TEXTS));
      calls.add(new Call(request(id("m"), own), clients.get(i)));
    }
    // The manifest comes first, because reading the task turns the library's usage reports off.
    Manifest manifest = manifest();
    try (LocalExecutor executor =
            new SteppedClocks().start(new ExecutorConfig(2, 100), engine(head));
        HuggingFaceTokenizer library =
            HuggingFaceTokenizer.newInstance(
                TOKENIZER, Map.of("truncation", "false", "padding", "false"))) {
      await(executor.load(id("m"), manifest, folder, Device.CPU));
      sawPadding = false;

      var _ = executor.inferTogether(calls);

      for (int i = 0; i < CLIENTS; i++) {
        float[] expected = new float[TEXTS];
        for (int j = 0; j < TEXTS; j++) {
          Encoding alone = library.encode(texts.get(i * TEXTS + j));
          expected[j] = head.score(alone.getIds(), alone.getAttentionMask());
        }
        assertThat(floats(clients.get(i).outputs().get(0))).containsExactly(expected);
      }
      assertThat(sawPadding).isEqualTo(head == Head.MASKED_SUM);
    }
  }

  private static String text(Random random) {
    return random
        .ints(random.nextInt(12), 0, WORDS.size())
        .mapToObj(WORDS::get)
        .collect(Collectors.joining(" "));
  }

  private Backend engine(Head head) {
    return new Backend() {
      @Override
      public String name() {
        return "onnx";
      }

      @Override
      public LoadedModel load(Manifest manifest, Path directory, Device device) {
        return inputs ->
            BatchRows.join(BatchRows.parts(inputs, 1).stream().map(row -> run(head, row)).toList());
      }
    };
  }

  private List<Tensor> run(Head head, List<Tensor> row) {
    long[] mask = longs(row.get(1));
    if (LongStream.of(mask).anyMatch(value -> value == 0)) {
      sawPadding = true;
    }
    return List.of(floats("logits", List.of(1L, 1L), head.score(longs(row.get(0)), mask)));
  }

  private static long[] longs(Tensor tensor) {
    LongBuffer values = tensor.data().slice().order(ByteOrder.LITTLE_ENDIAN).asLongBuffer();
    return LongStream.generate(values::get).limit(values.remaining()).toArray();
  }

  private Manifest manifest() throws Exception {
    Files.copy(TOKENIZER, folder.resolve("tokenizer.json"));
    Files.writeString(
        folder.resolve("config.json"),
        "{\"architectures\":[\"GPT2ForSequenceClassification\"],\"num_labels\":1,\"problem_type\":\"regression\"}");
    List<TensorSpec> inputs =
        Stream.of("input_ids:INT64[-1,-1]", "attention_mask:INT64[-1,-1]")
            .map(TensorSpec::parse)
            .toList();
    List<TensorSpec> outputs = List.of(TensorSpec.parse("logits:FP32[-1,1]"));
    return new Manifest(
        "m",
        1,
        "onnx",
        Stream.of("config.json", "tokenizer.json")
            .map(name -> new Manifest.File(name, 1, id(name)))
            .toList(),
        inputs,
        outputs,
        new TreeMap<>(),
        List.of(),
        List.of(),
        TaskType.TEXT_REGRESSION.describe(TaskFiles.in(folder), inputs, outputs));
  }
}
