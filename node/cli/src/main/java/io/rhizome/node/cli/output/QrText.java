// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import io.nayuki.qrcodegen.QrCode;

/** Draws a QR code for a terminal, with two rows of modules in each line. */
public final class QrText {
  /** Scanners need a light margin. */
  private static final int MARGIN = 2;

  /** Black on white, whatever the terminal's own colours are. */
  private static final String COLOURS = "\033[30;107m";

  private static final String RESET = "\033[0m";

  /** By two bits: the upper and the lower module. */
  private static final String BLOCKS = " ▄▀█";

  private QrText() {}

  public static String of(String text) {
    QrCode code = QrCode.encodeText(text, QrCode.Ecc.LOW);
    StringBuilder lines = new StringBuilder();
    for (int y = -MARGIN; y < code.size + MARGIN; y += 2) {
      lines.append(COLOURS);
      for (int x = -MARGIN; x < code.size + MARGIN; x++) {
        lines.append(
            BLOCKS.charAt((code.getModule(x, y) ? 2 : 0) + (code.getModule(x, y + 1) ? 1 : 0)));
      }
      lines.append(RESET).append('\n');
    }
    return lines.toString();
  }
}
