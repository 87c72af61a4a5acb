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
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The models of tables that release 0.5 converted. They round numbers to 32 bits, answer rows that
 * their originals refuse, and lower two capitals otherwise than Python. Nothing records what the
 * original does, so every row that may be affected is refused.
 */
public final class OldConversion {
  private static final String FILE = "model.onnx";

  /** The start of such an ONNX file: IR version 8, and the name of its producer. */
  private static final byte[] START = "\010\010\022\007rhizome".getBytes(StandardCharsets.US_ASCII);

  private static final Pattern FIRST_OUTPUT =
      Pattern.compile("(output_)*(label|prediction|features)");

  /** From here on, FP32 lacks some whole numbers. */
  private static final float MAX_EXACT = 1 << 24;

  /** A number with more digits has probably lost further ones on its way into FP32. */
  private static final MathContext EXACT_DIGITS = MathContext.DECIMAL32;

  private OldConversion() {}

  /** Returns whether the manifest may be of such a model. Reads no file. */
  public static boolean isSuspect(Manifest model) {
    return FIRST_OUTPUT.matcher(model.outputs().get(0).name()).matches()
        && model.files().stream().anyMatch(file -> file.name().equals(FILE))
        && !TableSchema.isIn(model);
  }

  /** Returns whether the files in a directory are such a model. Blocks. */
  public static boolean isIn(Manifest model, Path directory) throws IOException {
    if (!isSuspect(model)) {
      return false;
    }
    try (InputStream file = Files.newInputStream(directory.resolve(FILE))) {
      return Arrays.equals(file.readNBytes(START.length), START);
    }
  }

  /** Fails with {@code INVALID_ARGUMENT} at the first value that the model may read wrongly. */
  public static void check(String model, List<Tensor> inputs) throws InferenceException {
    for (Tensor input : inputs) {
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
              "row %d, input '%s': release 0.5 converted this model, so it may answer wrongly for %s; convert its file again: `rhizome model push FILE --name %s --trust-code`"
                  .formatted(i / (count / input.shape().get(0)), input.name(), fault, model));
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
  private static @Nullable String faultOf(ByteBuffer utf8, boolean holdsWords) {
    if (!utf8.hasRemaining()) {
      return holdsWords ? null : "a missing value";
    }
    return SpecialCapitals.count(utf8) == 0 ? null : "the capitals Σ and İ";
  }
}
