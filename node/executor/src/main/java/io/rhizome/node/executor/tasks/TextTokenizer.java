// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import ai.djl.huggingface.tokenizers.HuggingFaceTokenizer;
import ai.djl.huggingface.tokenizers.jni.CharSpan;
import ai.djl.huggingface.tokenizers.jni.TokenizersLibrary;
import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.JoinedOutputs;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A model's tokenizer, backed by Hugging Face's native library, which the first instance loads.
 * Thread-safe until closed.
 */
final class TextTokenizer implements AutoCloseable {
  /** Paths of the files that tokenizers are read from. */
  static final List<String> FILES =
      Stream.concat(
              Stream.of(TaskFiles.CONFIG, TaskFiles.TOKENIZER, TaskFiles.TOKENIZER_CONFIG),
              SentenceSettings.FILES.stream())
          .toList();

  /** The name of the text input. */
  static final String TEXT = "text";

  /** The padded tokens of one model call. Four texts of 512 tokens take about 100 MiB in MiniLM. */
  private static final int TOKENS_PER_CALL = 2_048;

  /** A rough mean over languages, which sizes parts before their texts are tokenized. */
  private static final int BYTES_PER_TOKEN = 4;

  /** The tokens that most tokenizers put around a text. */
  private static final int SPECIAL_TOKENS = 2;

  /** The number of attention heads of a model that does not state it. */
  private static final int DEFAULT_HEADS = 12;

  /** The most tokens that change if a word is cut in two. WordPiece reads 100 characters. */
  private static final int EDGE_TOKENS = 100;

  /** If both texts of a pair are cut, they are read this far to learn which is the longer. */
  private static final int COMPARED_TOKENS = 16_384;

  /** A long text is decoded and counted in pieces of this many characters. */
  private static final int PIECE_CHARS = 4_096;

  /** Bounds the characters that are tokenized for each allowed token. Further ones count as cut. */
  private static final int CHARS_PER_TOKEN = 128;

  /** A model with a low limit gets as many characters as one with this limit. */
  private static final int LEAST_READ_TOKENS = 1_024;

  /**
   * The width of a length bucket for batching. A batch is padded to its longest text, and saves
   * about the cost of this many bytes (8 tokens) per text.
   */
  private static final int BUCKET_BYTES = 32;

  /** The lengths of the texts that test padding. Models that pool pairs treat odd ones apart. */
  private static final List<Integer> SAMPLE_WORDS = List.of(1, 2, 7, 24);

  private static final int PADDED_SAMPLE_TOKENS = 48;

  /** Those texts have token ids below this one. The words of BERT begin at about 2,000. */
  private static final int SAMPLE_IDS = 4_096;

  /** The span of a special token. */
  private static final CharSpan EMPTY_SPAN = new CharSpan(0, 0);

  private static final Portion NO_QUERY = new Portion("", 0, true);

  private final HuggingFaceTokenizer tokenizer;
  private final List<TensorSpec> inputs;
  private final Tokens.Layout layout;
  private final boolean truncatesLeft;
  private final boolean masksPadding;
  private final int limit;
  private final int heads;
  private final boolean findsOffsets;

  /**
   * The part of a text that is read.
   *
   * @param start the number of code points before it
   * @param whole whether it is all of the text
   */
  record Portion(String text, int start, boolean whole) {}

  /** Converts the model's outputs for one part to a tensor with one row for each text. */
  @FunctionalInterface
  interface PartAnswer {
    Tensor of(List<TextParts.Row> rows, List<Tensor> outputs) throws InferenceException;
  }

  private TextTokenizer(TaskFiles files, List<TensorSpec> inputs, boolean findsOffsets)
      throws IOException {
    this.findsOffsets = findsOffsets;
    JsonNode config = files.config().json();

    this.inputs = inputs;
    TokenizerFile file = new TokenizerFile(files);
    this.layout =
        new Tokens.Layout(
            file.paddingId(config.path("pad_token_id").asLong(0)),
            TokenLimit.firstPosition(files.config()),
            file.givesTokenTypes());
    this.truncatesLeft = file.truncatesLeft();
    this.masksPadding = Tokens.hasMask(inputs) && !padsLeft(files, file);
    this.limit = TokenLimit.of(files, inputs);
    this.heads =
        config.path("num_attention_heads").asInt(config.path("n_heads").asInt(DEFAULT_HEADS));
    this.tokenizer = file.load();
  }

  private static boolean padsLeft(TaskFiles files, TokenizerFile file) throws IOException {
    return file.padsLeft() || files.config().json().path("model_type").asText().equals("xlnet");
  }

  /**
   * Describes the texts that clients send to a model; {@link IllegalArgumentException} if it takes
   * anything else, or if its tokenizer is missing or has an unsupported setting.
   */
  static TensorSpec text(TaskFiles files, List<TensorSpec> inputs) throws IOException {
    Tokens.requireInputs(inputs);
    TokenizerFile file = new TokenizerFile(files);
    // Reading a setting checks it.
    var unusedLimit = TokenLimit.of(files);
    var unusedSide = file.truncatesLeft();
    List<Long> shape = inputs.get(0).shape();
    if (padsLeft(files, file) && (shape.get(0) > 1 || shape.get(1) != -1)) {
      file.with("padding_side")
          .refuse("padding_side", "a model that pads on the left must be exported for any shape");
    }
    return new TensorSpec(TEXT, Datatype.BYTES, inputs.get(0).shape().subList(0, 1));
  }

  /** A short text as an input, for trials. */
  static Tensor example(String input) {
    return ByteStrings.ofTexts(input, List.of(1L), List.of("a"));
  }

  /**
   * Loads a tokenizer for the model's inputs. Blocks. Ignores the lengths in the tokenizer file, as
   * transformers does.
   */
  static TextTokenizer load(TaskFiles files, List<TensorSpec> inputs) throws IOException {
    return new TextTokenizer(files, inputs, false);
  }

  /**
   * As {@link #load}, for a task that needs the place of each token in its text. That is slower.
   */
  static TextTokenizer loadWithOffsets(TaskFiles files, List<TensorSpec> inputs)
      throws IOException {
    return new TextTokenizer(files, inputs, true);
  }

  /** The most tokens that the model takes at once. */
  int limit() {
    return limit;
  }

  /** Returns whether the model declares its rows or its length, and so decides the padding. */
  boolean hasFixedShape() {
    return !inputs.get(0).shape().equals(List.of(-1L, -1L));
  }

  /**
   * Implements {@link ModelTask#paddingSamples} with random words of the vocabulary. Padding
   * follows the text, so a model that has no mask or expects padding on the left is not tried.
   */
  List<PaddingSample> paddingSamples() {
    long[] words =
        LongStream.range(0, SAMPLE_IDS)
            .filter(id -> !tokenizer.decode(new long[] {id}, true).isBlank())
            .toArray();
    if (hasFixedShape() || !masksPadding || words.length == 0) {
      return List.of();
    }
    // All nodes try the same texts.
    SplittableRandom random = new SplittableRandom(1);
    int longest = Math.min(limit, PADDED_SAMPLE_TOKENS);
    List<PaddingSample> samples = new ArrayList<>();
    for (int count : SAMPLE_WORDS) {
      long[] ids = random.ints(count, 0, words.length).mapToLong(i -> words[i]).toArray();
      List<Tokens> text = List.of(encode(tokenizer.decode(ids, true)).truncate(longest - 1, false));
      samples.add(new PaddingSample(tensors(text), Tokens.tensors(text, inputs, longest, layout)));
    }
    return Collections.unmodifiableList(samples);
  }

  /**
   * Truncates each text, runs the model in parts and joins their answers. The result has the marks
   * of {@link TruncatedRows}.
   *
   * @param prompt goes before each text
   */
  List<Tensor> run(String prompt, Tensor texts, ModelCalls model, PartAnswer answer)
      throws InferenceException {
    return run(
        texts,
        limit,
        Integer.MAX_VALUE,
        row -> 0,
        row -> NO_QUERY,
        (query, text) -> encode(prompt + text),
        model,
        answer);
  }

  /** As {@link #run}, for a classifier's texts, each with a second one if there are two inputs. */
  List<Tensor> runRows(List<Tensor> inputs, ModelCalls model, PartAnswer answer)
      throws InferenceException {
    if (inputs.size() == 1) {
      return run("", inputs.get(0), model, answer);
    }
    int compared = Math.max(limit, COMPARED_TOKENS);
    List<ByteBuffer> firsts = ByteStrings.utf8Elements(inputs.get(0));
    return run(
        inputs.get(1),
        compared,
        Integer.MAX_VALUE,
        row -> firsts.get(row).remaining(),
        row -> kept(firsts.get(row), compared),
        this::encode,
        model,
        answer);
  }

  /**
   * As {@link #run}, with each text after the prompt and the query. Truncates the longer of the two
   * first.
   *
   * @param textTokens the most tokens that are read of each text
   */
  List<Tensor> runPairs(
      String prompt,
      Tensor query,
      Tensor texts,
      int textTokens,
      ModelCalls model,
      PartAnswer answer)
      throws InferenceException {
    int compared = Math.max(limit, COMPARED_TOKENS);
    Portion asked = kept(ByteStrings.utf8Elements(query).get(0), compared);
    String first = prompt + asked.text();
    boolean mayCutBoth = encode(first, "").count() > limit / 2;
    int readTokens = mayCutBoth ? compared : limit;
    return run(
        texts,
        readTokens,
        textTokens,
        row -> first.length(),
        row -> asked,
        (same, text) -> encode(first, text),
        model,
        answer);
  }

  private List<Tensor> run(
      Tensor texts,
      int readTokens,
      int textTokens,
      IntUnaryOperator queryBytes,
      IntFunction<Portion> queries,
      BiFunction<String, String, Tokens> encoding,
      ModelCalls model,
      PartAnswer answer)
      throws InferenceException {
    List<ByteBuffer> elements = ByteStrings.utf8Elements(texts);
    JoinedOutputs joined = new JoinedOutputs(elements.size());
    int[] lengths = new int[elements.size()];
    Arrays.setAll(
        lengths, i -> estimateTokens(elements.get(i).remaining() + queryBytes.applyAsInt(i)));
    BitSet truncated = new BitSet();
    IntFunction<TextParts.Row> tokenize =
        i -> {
          Portion text = kept(elements.get(i), readTokens);
          Portion query = queries.apply(i);
          Tokens tokens = encoding.apply(query.text(), text.text());
          Tokens read = tokens.limitSecond(textTokens).truncate(limit, truncatesLeft);
          synchronized (truncated) {
            truncated.set(i, read.count() < tokens.count() || !text.whole() || !query.whole());
          }
          return new TextParts.Row(i, text, read);
        };
    TextParts.run(
        this,
        model,
        lengths,
        tokenize,
        (rows, outputs) -> {
          List<List<Tensor>> answers = BatchRows.parts(List.of(answer.of(rows, outputs)), 1);
          if (answers.size() < rows.size()) {
            throw new InferenceException(
                InferenceException.Code.MODEL_FAILED,
                "the model gave %d rows for %d texts".formatted(answers.size(), rows.size()));
          }
          for (int i = 0; i < rows.size(); i++) {
            joined.add(rows.get(i).element(), 1, answers.get(i));
          }
        });
    return TruncatedRows.mark(joined.join().get(0), truncated, elements.size());
  }

  private int estimateTokens(int bytes) {
    return Math.min(limit, bytes / BYTES_PER_TOKEN + SPECIAL_TOKENS);
  }

  /** Returns how many texts share a model call if the longest has that many tokens. */
  long rowsPerCall(int tokens) {
    List<Long> shape = inputs.get(0).shape();
    return shape.get(0) != -1
        ? shape.get(0)
        : RowCost.rowsWithin(TOKENS_PER_CALL, Math.max(tokens, shape.get(1)));
  }

  /**
   * Implements {@link ModelTask#rowCost}. Attention dominates the memory: each head has a score for
   * each pair of tokens, before and after the softmax.
   */
  RowCost rowCost(List<Tensor> tensors) {
    long tokens = tensors.get(0).shape().get(1);
    return new RowCost(
        RowCost.rowsWithin(TOKENS_PER_CALL, tokens),
        (long) (2.0 * Float.BYTES * heads * tokens * tokens));
  }

  /** Tokenizes a text without truncating it. */
  Tokens encode(String text) {
    return tokens(TokenizersLibrary.LIB.encode(tokenizer.getHandle(), text, true));
  }

  /** Tokenizes a pair without truncating it. */
  Tokens encode(String first, String second) {
    return tokens(TokenizersLibrary.LIB.encodeDual(tokenizer.getHandle(), first, second, true));
  }

  /** Buckets texts by length, for {@link ModelTask#costClass}. */
  static OptionalLong costClass(long textBytes) {
    return OptionalLong.of(textBytes / BUCKET_BYTES);
  }

  /** The model's inputs for a batch. */
  List<Tensor> tensors(List<Tokens> batch) {
    return tensors(batch, batch.stream().mapToInt(Tokens::count).max().orElse(0));
  }

  /** The same with each text padded to that length, unless the model declares its own. */
  List<Tensor> tensors(List<Tokens> batch, int length) {
    return Tokens.tensors(batch, inputs, length, layout);
  }

  /** Reads the side of a text that truncation keeps. */
  private Portion kept(ByteBuffer utf8, int tokens) {
    return truncatesLeft ? ending(utf8.slice(), tokens) : beginning(utf8, tokens);
  }

  /**
   * Decodes enough of a text for that many tokens. The rest costs no time or memory. It reads a
   * quarter more, because the tokens at the edge of a piece differ from those of the whole text.
   *
   * @param utf8 valid UTF-8
   */
  Portion beginning(ByteBuffer utf8, int tokens) {
    if (utf8.remaining() <= withMargin(tokens)) {
      // Counting would tokenize the text twice, and could hardly shorten it.
      return new Portion(decode(utf8, utf8.position(), utf8.limit()), 0, true);
    }
    ByteBuffer rest = utf8.duplicate();
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    CharBuffer piece = CharBuffer.allocate(Math.min(PIECE_CHARS, rest.remaining()));
    StringBuilder text = new StringBuilder();
    long missing = withMargin(tokens);
    String previous = "";
    while (rest.hasRemaining() && missing > 0 && text.length() < maxChars(tokens)) {
      decoder.decode(rest, piece.clear(), true);
      String decoded = piece.flip().toString();
      if (addsNothing(decoded, previous)) {
        continue;
      }
      text.append(decoded);
      if (rest.hasRemaining()) {
        int count = countTokens(decoded);
        missing -= count;
        previous =
            decoded.isBlank() && count <= 1 && countTokens(decoded + decoded) == count
                ? decoded
                : "";
      }
    }
    return new Portion(text.toString(), 0, !rest.hasRemaining());
  }

  /** As {@link #beginning}, from the end of the text. */
  private Portion ending(ByteBuffer utf8, int tokens) {
    int end = utf8.remaining();
    int from = end;
    long missing = withMargin(tokens);
    while (from > 0 && missing > 0 && end - from < maxChars(tokens)) {
      int to = from;
      from = Math.max(0, to - PIECE_CHARS);
      while (!beginsCodePoint(utf8.get(from))) {
        from--;
      }
      if (from > 0) {
        missing -= countTokens(decode(utf8, from, to));
      }
    }
    int start = 0;
    for (int i = 0; i < from; i++) {
      start += beginsCodePoint(utf8.get(i)) ? 1 : 0;
    }
    return new Portion(decode(utf8, from, end), start, from == 0);
  }

  /**
   * Returns whether a piece only lengthens a run of white space that the tokenizer collapses.
   *
   * @param blank the piece before it if that is such white space, else empty
   */
  private boolean addsNothing(String piece, String blank) {
    return !findsOffsets
        && !blank.isEmpty()
        && piece.isBlank()
        && (piece.equals(blank) || countTokens(blank + piece) == countTokens(blank));
  }

  private int countTokens(String piece) {
    TokenizersLibrary library = TokenizersLibrary.LIB;
    long encoding = library.encode(tokenizer.getHandle(), piece, false);
    try {
      return library.getTokenIds(encoding).length;
    } finally {
      library.deleteEncoding(encoding);
    }
  }

  private static long maxChars(int tokens) {
    return (long) Math.max(tokens, LEAST_READ_TOKENS) * CHARS_PER_TOKEN;
  }

  private static long withMargin(int tokens) {
    return (long) tokens + tokens / 4 + EDGE_TOKENS;
  }

  private static boolean beginsCodePoint(byte utf8) {
    return (utf8 & 0xc0) != 0x80;
  }

  private static String decode(ByteBuffer utf8, int from, int to) {
    return StandardCharsets.UTF_8.decode(utf8.slice(from, to - from)).toString();
  }

  /**
   * Reads and frees a native encoding. DJL's own reader would make several objects for each token.
   */
  private Tokens tokens(long encoding) {
    TokenizersLibrary library = TokenizersLibrary.LIB;
    try {
      long[] ids = library.getTokenIds(encoding);
      long[] types = library.getTypeIds(encoding);
      long[] texts = library.getSequenceIds(encoding);
      long[] words = library.getWordIds(encoding);
      CharSpan[] spans =
          findsOffsets ? library.getTokenCharSpans(encoding) : new CharSpan[ids.length];
      List<Token> tokens = new ArrayList<>(ids.length);
      for (int i = 0; i < ids.length; i++) {
        CharSpan span = spans[i] == null ? EMPTY_SPAN : spans[i];
        tokens.add(new Token(ids[i], types[i], texts[i], words[i], span.getStart(), span.getEnd()));
      }
      return new Tokens(tokens);
    } finally {
      library.deleteEncoding(encoding);
    }
  }

  @Override
  public void close() {
    tokenizer.close();
  }
}
