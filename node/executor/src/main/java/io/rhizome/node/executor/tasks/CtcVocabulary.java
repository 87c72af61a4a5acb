// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Spells the classes of a CTC model, as the tokenizer of wav2vec2 does. Immutable. */
final class CtcVocabulary {
  static final String FILE = "vocab.json";

  /** The texts whose spaces {@code clean_up_tokenization_spaces} removes, in that order. */
  private static final List<String> SPACED =
      List.of(" .", " ?", " !", " ,", " ' ", " n't", " 'm", " 's", " 've", " 're");

  /** Each class's text: empty for the blank and for special tokens such as {@code <s>}. */
  private final String[] letters;

  private final boolean lowerCase;
  private final boolean cleansSpaces;

  /** Reads the files. Throws {@link IllegalArgumentException} for an unsupported setting. */
  CtcVocabulary(TaskFiles files) throws IOException {
    ModelSettings tokenizer = files.settings(TaskFiles.TOKENIZER_CONFIG);
    tokenizer.oneOf("tokenizer_class", "Wav2Vec2CTCTokenizer", "Wav2Vec2Tokenizer");
    JsonNode vocabulary = files.json(FILE);
    String language = tokenizer.text("target_lang", "");
    if (vocabulary.path(language).isObject()) {
      vocabulary = vocabulary.get(language);
    } else if (vocabulary.elements().hasNext() && vocabulary.elements().next().isObject()) {
      tokenizer.refuse("target_lang", "expected one of the languages in " + FILE);
    }
    if (vocabulary.isEmpty()) {
      throw new IllegalArgumentException("the file '" + FILE + "' is missing or empty");
    }
    String delimiter = token(tokenizer, "word_delimiter_token", "|");
    String space = tokenizer.text("replace_word_delimiter_char", " ");
    int blank =
        vocabulary
            .path(token(tokenizer, "pad_token", "<pad>"))
            .asInt(files.config().json().path("pad_token_id").asInt(0));
    this.lowerCase = tokenizer.flag("do_lower_case", false);
    this.cleansSpaces = tokenizer.flag("clean_up_tokenization_spaces", false);
    this.letters = new String[vocabulary.size()];
    Arrays.fill(letters, "");
    for (var entry : vocabulary.properties()) {
      String token = entry.getKey();
      int index = entry.getValue().asInt(-1);
      if (index < 0 || index >= letters.length) {
        throw new IllegalArgumentException(
            "%s: '%s' is %s, not a number below %d"
                .formatted(FILE, token, entry.getValue(), letters.length));
      }
      boolean silent = index == blank || token.matches("<.+>|\\[.+]");
      letters[index] = silent ? "" : token.equals(delimiter) ? space : token;
    }
  }

  /** Reads a special token, which is a text or an object with its {@code content}. */
  private static String token(ModelSettings tokenizer, String key, String otherwise) {
    return tokenizer.get(key).isObject()
        ? tokenizer.in(key).text("content", otherwise)
        : tokenizer.text(key, otherwise);
  }

  /** Spells the best class of each frame. Repeats count once. */
  String spell(int[] classes) {
    StringBuilder spelled = new StringBuilder();
    for (int i = 0; i < classes.length; i++) {
      if ((i == 0 || classes[i] != classes[i - 1]) && classes[i] < letters.length) {
        spelled.append(letters[classes[i]]);
      }
    }
    String text = spelled.toString().strip();
    if (lowerCase) {
      text = text.toLowerCase(Locale.ROOT);
    }
    if (cleansSpaces) {
      for (String spaced : SPACED) {
        text = text.replace(spaced, spaced.strip());
      }
    }
    return text;
  }
}
