// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tables;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;

/**
 * Lowers the two capitals that Python's {@code str.lower} treats otherwise than ONNX Runtime does:
 * İ keeps its dot, and Σ has another form at the end of a word. Java's own rule for Σ differs from
 * Python's beside digits and hyphens.
 */
final class SpecialCapitals {
  /** The punctuation that Unicode lets stand inside a word. */
  private static final String INSIDE_WORDS =
      "'.:\u00b7\u0387\u055f\u05f4\u2018\u2019\u2024\u2027\ufe13\ufe52\ufe55\uff07\uff0e\uff1a";

  private SpecialCapitals() {}

  /** Counts the two capitals in UTF-8. */
  static int count(ByteBuffer utf8) {
    ByteBuffer bytes = utf8.slice().order(ByteOrder.LITTLE_ENDIAN);
    int found = 0;
    for (int i = 0; i < bytes.limit() - 1; i++) {
      found += bytes.getChar(i) == 0xb0c4 || bytes.getChar(i) == 0xa3ce ? 1 : 0;
    }
    return found;
  }

  /** Returns a checked tensor of texts with these capitals lowered. */
  static Tensor lower(Tensor texts) throws InferenceException {
    ByteBuffer rest = texts.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    int found = count(rest);
    if (found == 0) {
      return texts;
    }
    ByteBuffer lowered = ByteBuffer.allocate(rest.limit() + found).order(ByteOrder.LITTLE_ENDIAN);
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    for (int row = 0; rest.hasRemaining(); row++) {
      try {
        byte[] text =
            lower(decoder.decode(ByteStrings.next(rest)).toString())
                .getBytes(StandardCharsets.UTF_8);
        lowered.putInt(text.length).put(text);
      } catch (CharacterCodingException e) {
        throw new InferenceException(
            Code.INVALID_ARGUMENT,
            "input '%s': element %d is not valid UTF-8".formatted(texts.name(), row),
            e);
      }
    }
    return new Tensor(texts.name(), texts.datatype(), texts.shape(), lowered.flip());
  }

  private static String lower(String text) {
    StringBuilder lowered = new StringBuilder(text);
    boolean afterLetter = false;
    int finalSigma = -1;
    for (int i = 0; i < text.length(); i = text.offsetByCodePoints(i, 1)) {
      int character = text.codePointAt(i);
      if (isIgnored(character)) {
        continue;
      }
      boolean cased =
          Character.isLowerCase(character)
              || Character.isUpperCase(character)
              || Character.isTitleCase(character);
      if (cased && finalSigma >= 0) {
        lowered.setCharAt(finalSigma, 'Σ');
      }
      finalSigma = character == 'Σ' && afterLetter ? i : -1;
      if (finalSigma >= 0) {
        lowered.setCharAt(i, 'ς');
      }
      afterLetter = cased;
    }
    return lowered.toString().replace("İ", "i\u0307");
  }

  private static boolean isIgnored(int character) {
    return switch (Character.getType(character)) {
      case Character.NON_SPACING_MARK,
          Character.ENCLOSING_MARK,
          Character.FORMAT,
          Character.MODIFIER_LETTER,
          Character.MODIFIER_SYMBOL ->
          true;
      default -> INSIDE_WORDS.indexOf(character) >= 0;
    };
  }
}
