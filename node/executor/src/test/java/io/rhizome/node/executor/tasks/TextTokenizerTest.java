// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import ai.djl.huggingface.tokenizers.HuggingFaceTokenizer;
import io.rhizome.store.TensorSpec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TextTokenizerTest {
  private static final Path REPOSITORIES = Path.of("src", "test", "resources", "tasks");
  private static final List<TensorSpec> IDS = List.of(TensorSpec.parse("input_ids:INT64[-1,-1]"));

  @Test
  void textsShareACallIfPaddingCostsLittle() {
    assertThat(TextTokenizer.costClass(70)).isEqualTo(TextTokenizer.costClass(90));
    assertThat(TextTokenizer.costClass(70)).isNotEqualTo(TextTokenizer.costClass(140));
  }

  /** The library itself truncates for comparison. The repository's limit is 16 tokens. */
  @Test
  void truncatesPairsAsTheLibraryDoes() throws Exception {
    Path repository = REPOSITORIES.resolve("ranking");
    try (TextTokenizer ours = TextTokenizer.loadWithOffsets(TaskFiles.in(repository), IDS);
        HuggingFaceTokenizer library =
            HuggingFaceTokenizer.builder()
                .optTokenizerPath(repository.resolve("tokenizer.json"))
                .optMaxLength(16)
                .optTruncation(true)
                .optPadding(false)
                .build()) {
      for (int cats = 0; cats < 20; cats++) {
        for (int dogs = 0; dogs < 20; dogs++) {
          String first = "cat ".repeat(cats);
          String second = "dog ".repeat(dogs);
          assertThat(
                  ours.encode(first, second).truncate(16, false).all().stream()
                      .mapToLong(Token::id)
                      .toArray())
              .as("%d and %d tokens", cats, dogs)
              .isEqualTo(library.encode(first, second).getIds());
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"cat ", ".", "\ud83d\ude00 x"})
  void readsOnlyTheBeginningOfAHugeText(String word) throws Exception {
    String text = word.repeat((16 << 20) / 6);
    try (TextTokenizer tokenizer =
        TextTokenizer.loadWithOffsets(TaskFiles.in(REPOSITORIES.resolve("ranking")), IDS)) {
      TextTokenizer.Portion beginning =
          tokenizer.beginning(StandardCharsets.UTF_8.encode(text), 8_192);

      assertThat(beginning.whole()).isFalse();
      assertThat(text.startsWith(beginning.text())).isTrue();
      assertThat(tokenizer.encode("", beginning.text()).count()).isBetween(8_192, 16_384);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "max_position_embeddings":8192                                       | 8192 |      | 8192
          "max_position_embeddings":512                                        | 512  | 128  | 128
          "max_position_embeddings":514,"model_type":"roberta"                 | 1e30 |      | 512
          "max_position_embeddings":514,"architectures":["XLMRobertaModel"]    | 514  | 514  | 512
          "max_position_embeddings":514,"model_type":"mpnet","pad_token_id":1  |      |      | 512
          "max_position_embeddings":8194,"model_type":"xlm-roberta"            | 8192 | 8192 | 8192
          "max_position_embeddings":512,"model_type":"bert"                    | 512  | 1024 | 512
          "max_position_embeddings":2048,"model_type":"nomic_bert"             | 8192 | 8192 | 8192
          "model_type":"t5"                                                    | 1e30 |      | 512
          """)
  void findsTheTokenLimit(
      String config, String tokenizer, String sentence, int limit, @TempDir Path folder)
      throws Exception {
    Files.writeString(folder.resolve("config.json"), "{" + config + "}");
    Files.writeString(
        folder.resolve("tokenizer_config.json"), "{\"model_max_length\":" + tokenizer + "}");
    Files.writeString(
        folder.resolve("sentence_bert_config.json"), "{\"max_seq_length\":" + sentence + "}");

    assertThat(TokenLimit.of(TaskFiles.in(folder))).isEqualTo(limit);
  }
}
