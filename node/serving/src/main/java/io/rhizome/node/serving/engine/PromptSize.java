// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

/** Estimates how much of a request's JSON a model reads as text, without parsing it. */
public final class PromptSize {
  /**
   * No word is this long, so such a run of base64 characters is an image, a recording or a file.
   */
  private static final int MIN_DATA_BYTES = 4096;

  private PromptSize() {}

  /** Returns the size of a body in which each embedded file counts as a thousand tokens of text. */
  public static int textBytes(byte[] body) {
    if (body.length <= MIN_DATA_BYTES) {
      return body.length;
    }
    int bytes = 0;
    int run = 0;
    for (byte next : body) {
      run = isBase64(next) ? run + 1 : 0;
      bytes += run <= MIN_DATA_BYTES ? 1 : 0;
    }
    return bytes;
  }

  /** Includes the backslash, because some encoders escape each slash. */
  private static boolean isBase64(byte b) {
    return (b >= 'a' && b <= 'z')
        || (b >= 'A' && b <= 'Z')
        || (b >= '/' && b <= '9')
        || b == '+'
        || b == '\\';
  }
}
