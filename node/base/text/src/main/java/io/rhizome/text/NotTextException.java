// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import java.io.IOException;

/** Bytes that {@link TextReader} cannot read. The message has the cause and the remedy. */
public final class NotTextException extends IOException {
  private static final long serialVersionUID = 1L;

  private final long line;

  NotTextException(long line, String cause) {
    super(cause + "; save it as UTF-8");
    this.line = line;
  }

  /** The line of the fault, from 1. */
  public long line() {
    return line;
  }

  /** Returns the message with the file and the line before it. A table gets Excel's words too. */
  public String messageFor(String file) {
    boolean isTable = file.matches("(?is).*\\.(csv|tsv|tab|xls[xmb]?|ods|numbers)");
    return "%s:%d: %s%s"
        .formatted(file, line, getMessage(), isTable ? ", and a workbook as CSV UTF-8" : "");
  }
}
