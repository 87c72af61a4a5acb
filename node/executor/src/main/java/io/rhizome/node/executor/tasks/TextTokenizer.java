// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import ai.djl.huggingface.tokenizers.Encoding;
import ai.djl.huggingface.tokenizers.HuggingFaceTokenizer;
import ai.djl.huggingface.tokenizers.jni.CharSpan;
import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * A model's tokenizer, backed by Hugging Face's native library, which the first instance loads.
 * Thread-safe until closed.
 */
final class TextTokenizer implements AutoCloseable {
  /** Paths of the files that tokenizers are read from. */
  static final List<String> FILES =
      List.of(
          TaskFiles.CONFIG,
          TaskFiles.TOKENIZER,
          TaskFiles.TOKENIZER_CONFIG,
          "sentence_bert_config.json");

  /** The name of the text input. */
  static final String TEXT = "text";

  private static final int DEFAULT_LIMIT = 512;

  /**
   * Text beyond this many characters per allowed token is skipped: it would be truncated anyway.
   */
  private static final int CHARS_PER_TOKEN = 128;

  /**
   * The width of a length bucket for batching. A batch is padded to its longest text, and saves
   * about the cost of this many bytes (8 tokens) per text.
   */
  private static final int BUCKET_BYTES = 32;

  /** The most bytes that a request's padded tokens may take as the model's inputs. */
  private static final long MAX_REQUEST_BYTES = 16L << 20;

  /** The span of a special token. */
  private static final CharSpan EMPTY_SPAN = new CharSpan(0, 0);

  private final HuggingFaceTokenizer tokenizer;
  private final List<TensorSpec> inputs;
  private final long padding;
  private final int limit;

  private TextTokenizer(
      HuggingFaceTokenizer tokenizer, List<TensorSpec> inputs, long padding, int limit) {
    this.tokenizer = tokenizer;
    this.inputs = inputs;
    this.padding = padding;
    this.limit = limit;
  }

  /**
   * Describes the texts that clients send to a model; {@link IllegalArgumentException} if it takes
   * anything else, or if there is no tokenizer.
   */
  static TensorSpec text(TaskFiles files, List<TensorSpec> inputs) throws IOException {
    Tokens.requireInputs(inputs);
    files.file(TaskFiles.TOKENIZER);
    return new TensorSpec(TEXT, Datatype.BYTES, inputs.get(0).shape().subList(0, 1));
  }

  /** A short text as an input, for trials. */
  static Tensor example(String input) {
    return ByteStrings.ofTexts(input, List.of(1L), List.of("a"));
  }

  /**
   * Loads a tokenizer for the model's inputs. Blocks. Ignores the length and padding settings in
   * the tokenizer file.
   */
  static TextTokenizer load(TaskFiles files, List<TensorSpec> inputs) throws IOException {
    return load(files, inputs, true);
  }

  /** Loads a tokenizer that leaves truncation to the caller. */
  static TextTokenizer loadUntruncated(TaskFiles files, List<TensorSpec> inputs)
      throws IOException {
    return load(files, inputs, false);
  }

  private static TextTokenizer load(TaskFiles files, List<TensorSpec> inputs, boolean truncate)
      throws IOException {
    int limit = limit(files, inputs);
    HuggingFaceTokenizer tokenizer =
        HuggingFaceTokenizer.builder()
            .optTokenizerPath(files.file(TaskFiles.TOKENIZER))
            .optMaxLength(limit)
            .optTruncation(truncate)
            .optPadding(false)
            .build();
    long padding = files.config().json().path("pad_token_id").asLong(0);
    return new TextTokenizer(tokenizer, inputs, padding, limit);
  }

  /** Determines the token limit as sentence-transformers and transformers do. */
  private static int limit(TaskFiles files, List<TensorSpec> inputs) throws IOException {
    JsonNode own = files.json("sentence_bert_config.json").path("max_seq_length");
    int limit = own.asInt(0);
    if (limit < 1) {
      limit =
          Math.min(
              positive(files.json(TaskFiles.TOKENIZER_CONFIG).path("model_max_length")),
              positive(files.config().json().path("max_position_embeddings")));
    }
    if (limit == Integer.MAX_VALUE) {
      limit = DEFAULT_LIMIT;
    }
    long declared = inputs.get(0).shape().get(1);
    return declared == -1 ? limit : Math.toIntExact(Math.min(limit, declared));
  }

  /** Reads a limit. Tokenizers without one declare 10^30. */
  private static int positive(JsonNode number) {
    return number.canConvertToInt() && number.asInt() > 0 ? number.asInt() : Integer.MAX_VALUE;
  }

  /** The most tokens that the model takes at once. */
  int limit() {
    return limit;
  }

  /**
   * Tokenizes and truncates each text. Fails with {@code INVALID_ARGUMENT} if the batch is too
   * large.
   */
  List<Tokens> encodeAll(List<String> texts) throws InferenceException {
    return encodeAll(texts, text -> tokens(tokenizer.encode(beginning(text))));
  }

  /**
   * Tokenizes each text paired with {@code first}. Fails with {@code INVALID_ARGUMENT} if the batch
   * is too large.
   */
  List<Tokens> encodeAll(String first, List<String> texts) throws InferenceException {
    return encodeAll(texts, text -> encode(first, text));
  }

  private List<Tokens> encodeAll(List<String> texts, Function<String, Tokens> encoding)
      throws InferenceException {
    List<Tokens> batch = new ArrayList<>();
    for (String text : texts) {
      Tokens tokens = encoding.apply(text);
      requireBatchFits(texts.size(), tokens.count());
      batch.add(tokens);
    }
    return batch;
  }

  /** Refuses a batch that would take too much memory, given the length of one of its texts. */
  void requireBatchFits(int texts, int tokens) throws InferenceException {
    long bytes = (long) texts * tokens * inputs.size() * Long.BYTES;
    if (bytes > MAX_REQUEST_BYTES) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "input '%s': %d texts of up to %d tokens take %d bytes, at most %d per request are allowed: send fewer"
              .formatted(TEXT, texts, tokens, bytes, MAX_REQUEST_BYTES));
    }
  }

  /** Tokenizes a pair, truncating the longer text first. */
  Tokens encode(String first, String second) {
    return tokens(tokenizer.encode(beginning(first), beginning(second)));
  }

  /** Buckets texts by length, for {@link ModelTask#costClass}. */
  static OptionalLong costClass(long textBytes) {
    return OptionalLong.of(textBytes / BUCKET_BYTES);
  }

  /** The model's inputs for a batch. */
  List<Tensor> tensors(List<Tokens> batch) {
    return Tokens.tensors(batch, inputs, padding);
  }

  private String beginning(String text) {
    return text.substring(0, Math.min(text.length(), Math.multiplyExact(limit, CHARS_PER_TOKEN)));
  }

  private static Tokens tokens(Encoding encoding) {
    CharSpan[] spans = encoding.getCharTokenSpans();
    List<Token> tokens = new ArrayList<>();
    for (int i = 0; i < spans.length; i++) {
      CharSpan span = spans[i] == null ? EMPTY_SPAN : spans[i];
      tokens.add(
          new Token(
              encoding.getIds()[i],
              encoding.getTypeIds()[i],
              encoding.getSequenceIds()[i],
              encoding.getWordIds()[i],
              span.getStart(),
              span.getEnd()));
    }
    return new Tokens(tokens);
  }

  @Override
  public void close() {
    tokenizer.close();
  }
}
