// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Text files as programs save them: in UTF-8 or UTF-16, with a byte-order mark or without. Windows'
 * Notepad writes marks, and its PowerShell writes UTF-16.
 */
public final class TextEncoding {
  /** The longest byte-order mark, that of UTF-8. */
  public static final int MAX_MARK_BYTES = 3;

  private static final char MARK = '\ufeff';

  private TextEncoding() {}

  /**
   * Detects the encoding from the first bytes: UTF-16 if they are its byte-order mark or include a
   * zero, otherwise UTF-8.
   */
  public static Charset of(byte[] start) {
    int first = start.length < 2 ? 1 : start[0] & 0xff;
    int second = start.length < 2 ? 1 : start[1] & 0xff;
    if ((first == 0xfe && second == 0xff) || (first == 0 && second != 0)) {
      return StandardCharsets.UTF_16BE;
    }
    if ((first == 0xff && second == 0xfe) || (first != 0 && second == 0)) {
      return StandardCharsets.UTF_16LE;
    }
    return StandardCharsets.UTF_8;
  }

  /** Returns the length of the leading byte-order mark; 0 if there is none. */
  public static int markBytes(byte[] start) {
    byte[] mark = String.valueOf(MARK).getBytes(of(start));
    return start.length >= mark.length && Arrays.equals(start, 0, mark.length, mark, 0, mark.length)
        ? mark.length
        : 0;
  }

  /**
   * Decodes a whole text, and drops its byte-order mark.
   *
   * @throws CharacterCodingException if it is in another encoding, such as a Windows code page
   */
  public static String decode(byte[] text, int length) throws CharacterCodingException {
    String decoded = of(text).newDecoder().decode(ByteBuffer.wrap(text, 0, length)).toString();
    return decoded.isEmpty() || decoded.charAt(0) != MARK ? decoded : decoded.substring(1);
  }
}
