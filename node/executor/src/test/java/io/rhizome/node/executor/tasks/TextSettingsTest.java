// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.tasks.TestRepository.specs;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.TaskOptions;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the settings of text models. The tokens are [UNK] 1, [CLS] 2, [SEP] 3, the 4, cat 6 and dog
 * 8.
 */
class TextSettingsTest {
  private static final Path TOKENIZER =
      Path.of("src/test/resources/tasks/embedding/tokenizer.json");
  private static final String TOKENS = "input_ids:INT64[-1,-1] attention_mask:INT64[-1,-1]";
  private static final String HIDDEN = "last_hidden_state:FP32[-1,-1,2]";
  private static final String MODEL = "config_sentence_transformers.json";
  private static final String PROMPT = "{'prompts':{'q':'the '},'default_prompt_name':'q'}";
  private static final String MODULES =
      "[{'type':'sentence_transformers.base.modules.transformer.Transformer'},"
          + "{'type':'sentence_transformers.models.Pooling'}%s]";

  @TempDir Path folder;

  /** The inputs of each model call. */
  private final List<List<Tensor>> calls = new ArrayList<>();

  private TestRepository repository(String inputs, String outputs, String config)
      throws IOException {
    return new TestRepository(folder, inputs, outputs)
        .with("tokenizer.json", Files.readString(TOKENIZER))
        .with("config.json", config);
  }

  private TestRepository embedder(String inputs, String outputs) throws IOException {
    return repository(inputs, outputs, "{'architectures':['BertModel']}")
        .with("modules.json", MODULES.formatted(""))
        .with(Pooling.FILE, "{'pooling_mode':'mean'}");
  }

  private TestRepository classifier(int labels, String settings) throws IOException {
    return repository(
        TOKENS,
        "logits:FP32[-1,%d]".formatted(labels),
        "{'architectures':['BertForSequenceClassification'],'num_labels':%d%s}"
            .formatted(labels, settings));
  }

  private static Tensor texts(String name, String... texts) {
    return ByteStrings.ofTexts(name, List.of((long) texts.length), List.of(texts));
  }

  private static long[] longs(Tensor tensor) {
    LongBuffer buffer = tensor.data().slice().order(ByteOrder.LITTLE_ENDIAN).asLongBuffer();
    long[] values = new long[buffer.remaining()];
    buffer.get(values);
    return values;
  }

  /** Embeds with a model whose vector for a token is its id and 1. */
  private List<Tensor> embed(TestRepository repository, String... texts) throws Exception {
    return embedAs(TaskOutputs.EMBEDDING, repository, texts);
  }

  private List<Tensor> embedAs(String output, TestRepository repository, String... texts)
      throws Exception {
    return embedWith(new TaskOptions(List.of(output), 0), repository, texts);
  }

  private List<Tensor> embedWith(TaskOptions options, TestRepository repository, String... texts)
      throws Exception {
    try (ModelTask task = repository.push()) {
      return task.run(
          List.of(texts("text", texts)),
          options,
          inputs -> {
            calls.add(inputs);
            long[] ids = longs(inputs.get(0));
            float[] vectors = new float[2 * ids.length];
            for (int i = 0; i < ids.length; i++) {
              vectors[2 * i] = ids[i];
              vectors[2 * i + 1] = 1;
            }
            List<Long> shape = inputs.get(0).shape();
            return List.of(floats("hidden", List.of(shape.get(0), shape.get(1), 2L), vectors));
          });
    }
  }

  private Tensor score(ModelTask task, float[] logits, Tensor... inputs) throws Exception {
    try (task) {
      return task.run(
              List.of(inputs),
              tokens -> {
                calls.add(tokens);
                return List.of(floats("logits", List.of(1L, (long) logits.length), logits));
              })
          .get(0);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          {'pooling_mode':'mean'}                                         | 4.75 1
          {}                                                              | 4.75 1
          {'pooling_mode':['max','cls']}                                  | 8 1 2 1
          {'pooling_mode_max_tokens':true,'pooling_mode_cls_token':true}  | 2 1 8 1
          {'pooling_mode':'lasttoken','pooling_mode_mean_tokens':true}    | 3 1
          {'pooling_mode':'mean_sqrt_len_tokens'}                         | 9.5 2
          {'pooling_mode_weightedmean_tokens':true}                       | 5 1
          """)
  void poolsAsEitherFormOfTheFileSays(String pooling, String expected) throws Exception {
    TestRepository repository = embedder(TOKENS, HIDDEN).with(Pooling.FILE, pooling);

    float[] vector = floats(embed(repository, "cat dog").get(0));

    assertThat(vector).hasSize((int) (long) repository.describe().outputs().get(0).shape().get(1));
    assertThat(vector)
        .containsExactly(Stream.of(expected.split(" ")).map(Float::valueOf).toArray(Float[]::new));
  }

  @Test
  void aChosenPromptReplacesTheDefaultAndIsLeftOutOfThePoolingToo() throws Exception {
    TestRepository repository =
        embedder(TOKENS, HIDDEN)
            .with(MODEL, "{'prompts':{'q':'the ','query':'dog dog '},'default_prompt_name':'q'}")
            .with(Pooling.FILE, "{'include_prompt':false}");
    TaskOptions options = new TaskOptions(List.of(), 0, new Prompts.Choice("", "query"));

    assertThat(floats(embedWith(options, repository, "cat").get(0))).containsExactly(4.5f, 1);
    assertThat(longs(calls.get(0).get(0))).containsExactly(2, 8, 8, 6, 3);
  }

  @Test
  void takesTheVectorOfClipsTextEncoderAsItIs() throws Exception {
    TestRepository repository =
        repository(
            TOKENS,
            "text_embeds:FP32[-1,5] " + HIDDEN,
            "{'architectures':['CLIPTextModelWithProjection']}");

    assertThat(repository.describe().outputs()).hasToString("[embedding:FP32[-1,5]]");
  }

  @Test
  void putsTheDefaultPromptBeforeEachTextAndPoolsWithoutItIfAsked() throws Exception {
    TestRepository repository = embedder(TOKENS, HIDDEN).with(MODEL, PROMPT);
    assertThat(floats(embed(repository, "cat").get(0))).containsExactly(3.75f, 1);
    assertThat(longs(calls.get(0).get(0))).containsExactly(2, 4, 6, 3);

    // The pooled output of an export includes the prompt, so it must not be used.
    TestRepository exported =
        embedder(TOKENS, HIDDEN + " sentence_embedding:FP32[-1,2]")
            .with(Pooling.FILE, "{'include_prompt':false}");
    assertThat(floats(embed(exported, "cat").get(0))).containsExactly(4.5f, 1);
  }

  @Test
  void shortensVectorsAfterNormalisingThem() throws Exception {
    TestRepository repository =
        embedder(TOKENS, HIDDEN)
            .with(
                "modules.json",
                MODULES.formatted(",{'type':'sentence_transformers.models.Normalize'}"))
            .with(Pooling.FILE, "{'pooling_mode':'cls'}")
            .with(MODEL, "{'truncate_dim':1}");

    assertThat(repository.describe().outputs()).hasToString("[embedding:FP32[-1,1]]");
    assertThat(floats(embed(repository, "cat").get(0))[0]).isCloseTo(0.894427f, within(1e-6f));
  }

  @Test
  void followsTheCaseSettingsOfBothLibraries() throws Exception {
    TestRepository repository =
        embedder(TOKENS, HIDDEN).with("tokenizer_config.json", "{'do_lower_case':false}");
    embed(repository, "CAT cat");
    embed(repository.with("sentence_roberta_config.json", "{'do_lower_case':true}"), "CAT cat");

    assertThat(longs(calls.get(0).get(0))).containsExactly(2, 1, 6, 3);
    assertThat(longs(calls.get(1).get(0))).containsExactly(2, 6, 6, 3);
  }

  @Test
  void knowsTokensThatOnlyTheConfigurationAdds() throws Exception {
    String added = "{'added_tokens_decoder':{'23':{'content':'<q>','special':true}}}";

    embed(embedder(TOKENS, HIDDEN).with("tokenizer_config.json", added), "<q>cat");

    assertThat(longs(calls.get(0).get(0))).containsExactly(2, 23, 6, 3);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          tokenizer_config.json     | {'max_len':4}
          sentence_bert_config.json | {'max_seq_length':9,'tokenizer_args':{'model_max_length':4}}
          sentence_bert_config.json | {'processing_kwargs':{'text':{'max_length':4}}}
          """)
  void marksTheTextsThatItCuts(String file, String json) throws Exception {
    List<Tensor> outputs =
        embed(embedder(TOKENS, HIDDEN).with(file, json), "cat cat", "cat cat dog", "");

    assertThat(TruncatedRows.in(outputs)).containsExactly(1);
    assertThat(TruncatedRows.without(outputs)).hasSize(1);
  }

  @Test
  void readsTheWordsAfterAnyRunOfWhiteSpace() throws Exception {
    TestRepository repository =
        embedder(TOKENS, HIDDEN).with("tokenizer_config.json", "{'max_len':4}");

    for (String gap : List.of(" ".repeat(40_000), " \n\t".repeat(100_000))) {
      assertThat(TruncatedRows.in(embed(repository, gap + "cat" + gap + "dog" + gap))).isEmpty();
      assertThat(longs(calls.get(calls.size() - 1).get(0))).containsExactly(2, 6, 8, 3);
    }
  }

  @Test
  void givesThePooledVectorBeforeItsNormalisationOnRequest() throws Exception {
    String normalised = MODULES.formatted(",{'type':'sentence_transformers.models.Normalize'}");
    String pooled = "sentence_embedding:FP32[-1,2]";

    for (String outputs : List.of(HIDDEN, HIDDEN + " " + pooled)) {
      TestRepository repository = embedder(TOKENS, outputs).with("modules.json", normalised);
      assertThat(floats(embedAs(TaskOutputs.RAW_EMBEDDING, repository, "cat dog").get(0)))
          .containsExactly(4.75f, 1);
    }
    TestRepository closed = embedder(TOKENS, pooled).with("modules.json", normalised);
    assertThatThrownBy(() -> embedAs(TaskOutputs.RAW_EMBEDDING, closed, "cat"))
        .hasMessageContaining("only vectors of length 1");
  }

  @Test
  void aRankerReadsAsMuchOfATextAsTheRequestAsks() throws Exception {
    try (ModelTask task = classifier(1, "").push()) {
      List<Tensor> outputs =
          task.run(
              List.of(texts("query", "dog dog"), texts("text", "cat dog")),
              new TaskOptions(List.of(), 1),
              tokens -> {
                assertThat(longs(tokens.get(0))).containsExactly(2, 8, 8, 3, 6, 3);
                return List.of(floats("logits", List.of(1L, 1L), 0));
              });

      assertThat(TruncatedRows.in(outputs)).containsExactly(0);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SequenceClassification | logits:FP32[-1,2] | item 1",
        "TokenClassification | logits:FP32[-1,-1,2] | row 1",
        "QuestionAnswering | start_logits:FP32[-1,-1] end_logits:FP32[-1,-1] | row 1"
      })
  void scoresOfNanNameTheirText(String architecture, String outputs, String row) throws Exception {
    String config = "{'architectures':['BertFor%s'],'num_labels':2}".formatted(architecture);
    Tensor texts = texts("text", "cat", "cat dog");
    ModelCalls nanForDogs =
        tokens -> {
          boolean hasDog = LongStream.of(longs(tokens.get(0))).anyMatch(id -> id == 8);
          List<Tensor> scores = new ArrayList<>();
          for (TensorSpec output : specs(outputs)) {
            List<Long> shape = new ArrayList<>(output.shape());
            shape.set(0, 1L);
            shape.replaceAll(size -> size == -1 ? tokens.get(0).shape().get(1) : size);
            float[] values = new float[(int) Tensors.elements(shape)];
            Arrays.fill(values, hasDog ? Float.NaN : 0);
            scores.add(floats(output.name(), shape, values));
          }
          return scores;
        };

    try (ModelTask task = repository(TOKENS, outputs, config).push()) {
      List<Tensor> inputs =
          architecture.startsWith("Q") ? List.of(texts("question", "cat"), texts) : List.of(texts);
      assertThatThrownBy(() -> task.run(inputs, nanForDogs)).hasMessageContainingAll("NaN", row);
    }
  }

  @Test
  void keepsTheEndOfATextAndItsOffsetsIfTruncationIsOnTheLeft() throws Exception {
    String config =
        "{'architectures':['BertForTokenClassification'],'id2label':{'0':'O','1':'B-X'}}";
    TestRepository repository =
        repository(TOKENS, "logits:FP32[-1,-1,2]", config)
            .with("tokenizer_config.json", "{'truncation_side':'left','model_max_length':4}");

    try (ModelTask task = repository.push()) {
      List<Tensor> outputs =
          task.run(
              List.of(texts("text", "\ud83d\ude00 ".repeat(10_000) + "cat dog")),
              inputs -> {
                assertThat(longs(inputs.get(0))).containsExactly(2, 6, 8, 3);
                return List.of(floats("logits", List.of(1L, 4L, 2L), 9, 0, 9, 0, 0, 9, 9, 0));
              });

      assertThat(ByteStrings.texts(outputs.get(0)).get(0))
          .contains("\"text\":\"dog\",\"start\":20004,\"end\":20007");
      assertThat(TruncatedRows.in(outputs)).containsExactly(0);
    }
  }

  @Test
  void fillsAFixedLengthWithTheTokenizersPaddingToken() throws Exception {
    embed(
        embedder("input_ids:INT64[-1,5]", HIDDEN)
            .with("tokenizer_config.json", "{'pad_token':'[UNK]'}"),
        "cat");

    assertThat(longs(calls.get(0).get(0))).containsExactly(2, 6, 3, 1, 1);
  }

  @Test
  void refusesAQuestionThatItDidNotReadToItsEnd() throws Exception {
    ModelTask task =
        repository(
                TOKENS,
                "start_logits:FP32[-1,-1] end_logits:FP32[-1,-1]",
                "{'architectures':['BertForQuestionAnswering']}")
            .push();
    Tensor question = texts("question", " ".repeat(200_000) + "where");

    assertThatThrownBy(() -> score(task, new float[0], question, texts("text", "cat")))
        .hasMessageContainingAll("input 'question'", "send a shorter one");
  }

  @Test
  void givesADecoderItsPositionsAndNoPadding() throws Exception {
    TestRepository repository =
        embedder(TOKENS + " position_ids:INT64[-1,-1]", HIDDEN)
            .with("tokenizer_config.json", "{'padding_side':'left'}");

    embed(repository, "cat", "dog", "cat dog");

    assertThat(calls).hasSize(2);
    assertThat(longs(calls.get(0).get(2))).containsExactly(0, 1, 2, 3);
    assertThat(longs(calls.get(1).get(2))).containsExactly(0, 1, 2, 0, 1, 2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          config_sentence_transformers.json | {'default_prompt_name':'q'}          | 'default_prompt_name' is
          config_sentence_transformers.json | {'model_type':'SparseEncoder'}       | 'model_type' is
          config_sentence_transformers.json | {'truncate_dim':'8'}                 | expected a number
          sentence_bert_config.json         | {'modality_config':{'message':{}}}   | chat templates
          sentence_bert_config.json         | {'transformer_task':'fill-mask'}     | 'transformer_task' is
          sentence_bert_config.json         | {'processing_kwargs':{'text':{'add_special_tokens':false}}} | 'add_special_tokens' is false
          sentence_bert_config.json         | {}{'max_seq_length':4}               | not valid JSON in line 1
          sentence_bert_config.json         | ""                                   | holds no JSON object
          tokenizer_config.json             | {'split_special_tokens':true}        | 'split_special_tokens' is true
          tokenizer_config.json             | {'truncation_side':'middle'}         | one of [right, left]
          1_Pooling/config.json             | {'pooling_mode':'median'}            | 'pooling_mode' is
          config_sentence_transformers.json | {'truncate_dim':NaN}                 | expected a number
          modules.json                      | ""                                   | lists no modules
          modules.json                      | [{'type':'own.Pooling'}]             | 'own.Pooling' is not supported
          """)
  void refusesAtThePushWhatAStoredModelMayKeep(String file, String json, String message)
      throws Exception {
    TestRepository repository = embedder(TOKENS, HIDDEN);
    TaskSpec stored = repository.describe();

    repository.with(file, json);

    assertThatIllegalArgumentException()
        .isThrownBy(repository::describe)
        .withMessageContainingAll(file, message);
    repository.loadStored(stored).close();
  }

  @Test
  void reportsAllLabelsOfAMultiLabelModelUnlessItIsStoredWithFive() throws Exception {
    TestRepository repository = classifier(8, ",'problem_type':'multi_label_classification'");
    TaskSpec stored =
        new TaskSpec(
            "text-classification", specs("text:BYTES[-1]"), specs("classification:BYTES[-1,5]"));
    float[] logits = {4, 4, 4, 4, 4, 4, 4, 4};

    assertThat(ByteStrings.texts(score(repository.push(), logits, texts("text", "cat"))))
        .hasSize(8)
        .endsWith("0.982014:7:LABEL_7");
    assertThat(score(repository.loadStored(stored), logits, texts("text", "cat")).shape())
        .containsExactly(1L, 5L);
  }

  @Test
  void boundsTheClassesOfAnAnswer() throws Exception {
    ModelTask task = classifier(1_024, ",'problem_type':'multi_label_classification'").push();
    Tensor many = texts("text", Collections.nCopies(257, "cat").toArray(String[]::new));

    assertThatThrownBy(() -> score(task, new float[0], many))
        .hasMessageContaining("257 elements, at most 256 are allowed");
  }

  @Test
  void tellsModelsWithOneScoreApart() throws Exception {
    float[] four = {4};
    Tensor cat = texts("text", "cat");
    TestRepository binary = classifier(1, ",'problem_type':'multi_label_classification'");
    assertThat(ByteStrings.texts(score(binary.push(), four, cat)))
        .containsExactly("0.982014:0:LABEL_0");

    TestRepository regression = classifier(1, ",'problem_type':'regression'");
    assertThat(regression.describe().name()).isEqualTo("text-regression");
    assertThat(floats(score(regression.push(), four, cat))).containsExactly(4);

    regression.with(MODEL, "{'model_type':'CrossEncoder'}");
    assertThat(regression.describe().name()).isEqualTo("text-ranking");
  }

  @Test
  void leavesTheScoresOfARegressionWithSeveralOutputsAsTheyAre() throws Exception {
    ModelTask task = classifier(2, ",'problem_type':'regression'").push();

    assertThat(ByteStrings.texts(score(task, new float[] {-1, 4}, texts("text", "cat"))))
        .containsExactly("4.000000:1:LABEL_1", "-1.000000:0:LABEL_0");
  }

  @Test
  void ranksWithTheNewestActivationAndThePromptBeforeTheQuery() throws Exception {
    Tensor[] pair = {texts("query", "cat"), texts("text", "dog")};
    TestRepository repository =
        classifier(1, ",'sentence_transformers':{'activation_fn':'torch.nn.Tanh'}")
            .with(MODEL, PROMPT);
    assertThat(floats(score(repository.push(), new float[] {4}, pair))[0])
        .isCloseTo(0.999329f, within(1e-6f));
    assertThat(longs(calls.get(0).get(0))).containsExactly(2, 4, 6, 3, 8, 3);

    repository.with(MODEL, "{'activation_fn':'torch.nn.modules.linear.Identity'}");
    assertThat(floats(score(repository.push(), new float[] {4}, pair))).containsExactly(4);

    repository.with(MODEL, "{'activation_fn':'torch.nn.GELU'}");
    assertThatIllegalArgumentException()
        .isThrownBy(repository::describe)
        .withMessageContaining("'activation_fn' is \"torch.nn.GELU\"");
  }
}
