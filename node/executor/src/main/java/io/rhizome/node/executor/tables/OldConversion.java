// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tables;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The models that earlier releases accepted although they may answer otherwise than their
 * originals. Nothing records what the original does, so every row that may be affected is refused,
 * if a node can tell.
 */
public enum OldConversion {
  /**
   * Release 0.5 converted a model of tables. It rounds numbers to 32 bits, answers rows that its
   * original refuses, and lowers two capitals otherwise than Python.
   */
  RELEASE_0_5,

  /** skl2onnx exported a vectorizer with its default pattern, which finds only words of ASCII. */
  ASCII_WORDS;

  private static final String FILE = "model.onnx";

  /** The start of such an ONNX file: IR version 8, and the name of its producer. */
  private static final byte[] START = "\010\010\022\007rhizome".getBytes(StandardCharsets.US_ASCII);

  private static final Pattern FIRST_OUTPUT =
      Pattern.compile("(output_)*(label|prediction|features)");

  /** The text of an attribute, with its tag and length. */
  private static final String ASCII_PATTERN = "\042\015[a-zA-Z0-9_]+";

  private static final Pattern OTHER_LETTER = Pattern.compile("[\\p{L}\\p{N}&&[^\\p{ASCII}]]");

  private static final int CHUNK_BYTES = 64 << 10;

  /** From here on, FP32 lacks some whole numbers. */
  private static final float MAX_EXACT = 1 << 24;

  /** A number with more digits has probably lost further ones on its way into FP32. */
  private static final MathContext EXACT_DIGITS = MathContext.DECIMAL32;

  /** Returns whether the manifest may be of such a model. Reads no file. */
  public static boolean isSuspect(Manifest model) {
    return model.files().stream().anyMatch(file -> file.name().equals(FILE))
        && !TableSchema.isIn(model)
        && (predicts(model) || readsTexts(model));
  }

  private static boolean predicts(Manifest model) {
    return FIRST_OUTPUT.matcher(model.outputs().get(0).name()).matches();
  }

  private static boolean readsTexts(Manifest model) {
    return model.task() == null
        && model.inputs().stream().anyMatch(input -> input.datatype() == Datatype.BYTES);
  }

  /** Returns the fault of the model whose files are in a directory, if it has one. Blocks. */
  public static Optional<OldConversion> find(Manifest model, Path directory) throws IOException {
    if (!isSuspect(model)) {
      return Optional.empty();
    }
    Path file = directory.resolve(FILE);
    try (InputStream in = Files.newInputStream(file)) {
      if (predicts(model) && Arrays.equals(in.readNBytes(START.length), START)) {
        return Optional.of(RELEASE_0_5);
      }
    }
    return readsTexts(model) && contains(file, ASCII_PATTERN)
        ? Optional.of(ASCII_WORDS)
        : Optional.empty();
  }

  private static boolean contains(Path file, String bytes) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      String window = "";
      for (byte[] chunk = in.readNBytes(CHUNK_BYTES);
          chunk.length > 0;
          chunk = in.readNBytes(CHUNK_BYTES)) {
        window =
            window.substring(Math.max(0, window.length() - bytes.length()))
                + new String(chunk, StandardCharsets.ISO_8859_1);
        if (window.contains(bytes)) {
          return true;
        }
      }
      return false;
    }
  }

  /** Fails with {@code INVALID_ARGUMENT} at the first value that the model may read wrongly. */
  public void check(String model, List<Tensor> inputs) throws InferenceException {
    for (Tensor input : inputs) {
      if (this == ASCII_WORDS && input.datatype() != Datatype.BYTES) {
        continue;
      }
      long count = Tensors.elements(input.shape());
      TensorNumbers numbers = input.datatype() == Datatype.BYTES ? null : TensorNumbers.of(input);
      ByteBuffer texts = input.data().slice().order(ByteOrder.LITTLE_ENDIAN);
      for (int i = 0; i < count; i++) {
        String fault =
            numbers == null
                ? faultOf(ByteStrings.next(texts), input.name().equals("text"))
                : faultOf(numbers.get(i).floatValue());
        if (fault != null) {
          throw new InferenceException(
              Code.INVALID_ARGUMENT,
              "row %d, input '%s': %s, so it may answer wrongly for %s; push its original file: `rhizome model push FILE --name %s --trust-code`"
                  .formatted(
                      i / (count / input.shape().get(0)),
                      input.name(),
                      this == RELEASE_0_5
                          ? "release 0.5 converted this model"
                          : "this model finds only words of ASCII",
                      fault,
                      model));
        }
      }
    }
  }

  private static @Nullable String faultOf(float value) {
    if (Float.isNaN(value)) {
      return "a missing value";
    }
    boolean isExact =
        Math.abs(value) < MAX_EXACT
            && (value == (int) value || new BigDecimal(value, EXACT_DIGITS).floatValue() == value);
    return isExact ? null : "a number of more than seven digits, here about " + value;
  }

  /** A vectorizer reads the input {@code text}, and an empty text is then not a missing one. */
  private @Nullable String faultOf(ByteBuffer utf8, boolean holdsWords) {
    if (this == ASCII_WORDS) {
      return OTHER_LETTER.matcher(StandardCharsets.UTF_8.decode(utf8)).find()
          ? "other letters or digits"
          : null;
    }
    if (!utf8.hasRemaining()) {
      return holdsWords ? null : "a missing value";
    }
    return SpecialCapitals.count(utf8) == 0 ? null : "the capitals Σ and İ";
  }
}
