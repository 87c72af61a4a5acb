// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.text.InputException;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Opens the files that a user named. */
final class InputFiles {
  private static final Pattern PACKED = Pattern.compile("(?i).*\\.(xz|gz|bz2|zst|zip)");
  private static final Pattern GAP = Pattern.compile("(?i)|[-–—?*x]|#?n/?a|nan|null|none|inf");

  private InputFiles() {}

  static SavedText open(Path file, Consumer<String> warn) throws IOException {
    if (!Files.isRegularFile(file)) {
      throw new InputException(file + ": no such file");
    }
    if (PACKED.matcher(file.toString()).matches()) {
      throw new InputException(file + ": is compressed; unpack it first");
    }
    return SavedText.of(file.toString(), file, warn);
  }

  /** Returns whether a cell says that its value is missing. */
  static boolean isGap(String cell) {
    return GAP.matcher(cell).matches();
  }
}
