// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Determines how many tokens a model reads, as sentence-transformers and transformers do. */
final class TokenLimit {
  private static final int DEFAULT = 512;
  private static final int NONE = Integer.MAX_VALUE;

  /** The families that number positions from the padding token's id plus one. */
  private static final Pattern OFFSET_POSITIONS =
      Pattern.compile("roberta|camembert|mpnet|longformer|data2vec-?text|\\b(ibert|luke|xmod|esm)");

  private TokenLimit() {}

  /** Returns the limit of a model that may declare the length of its inputs. */
  static int of(TaskFiles files, List<TensorSpec> inputs) throws IOException {
    long declared = inputs.get(0).shape().get(1);
    return (int) Math.min(of(files), declared == -1 ? Long.MAX_VALUE : declared);
  }

  /** Returns the limit, including special tokens. */
  static int of(TaskFiles files) throws IOException {
    ModelConfig config = files.config();
    int positions = positions(config);
    int own = SentenceSettings.of(files).tokenLimit(NONE);
    if (own != NONE) {
      // Rotary and relative positions work beyond the number that the configuration states.
      return hasPositionTable(config) ? Math.min(own, positions) : own;
    }
    ModelSettings tokenizer = files.settings(TaskFiles.TOKENIZER_CONFIG);
    int limit =
        Math.min(tokenizer.size("model_max_length", tokenizer.size("max_len", NONE)), positions);
    return limit == NONE ? DEFAULT : limit;
  }

  /** Returns the usable positions. RoBERTa declares 514, of which it uses 512. */
  private static int positions(ModelConfig config) {
    ModelSettings settings =
        config.settings().has("text_config") && config.settings().has("vision_config")
            ? config.settings().in("text_config")
            : config.settings();
    int declared = settings.size("max_position_embeddings", settings.size("n_positions", NONE));
    return declared == NONE ? NONE : declared - firstPosition(config);
  }

  /** Returns the position id of a text's first token. */
  static int firstPosition(ModelConfig config) {
    return hasOffsetPositions(config) ? config.json().path("pad_token_id").asInt(1) + 1 : 0;
  }

  private static boolean hasOffsetPositions(ModelConfig config) {
    String family = config.json().path("model_type").asText() + " " + config.architecture();
    return OFFSET_POSITIONS.matcher(family.toLowerCase(Locale.ROOT)).find();
  }

  private static boolean hasPositionTable(ModelConfig config) {
    JsonNode kind = config.json().path("position_embedding_type");
    return kind.isTextual()
        ? kind.asText().equals("absolute")
        : hasOffsetPositions(config)
            || config.json().path("model_type").asText().matches("bert|distilbert");
  }
}
