// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.text.InputException;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Opens the files that a user named. */
public final class InputFiles {
  /** The names of a row that sums up the others. */
  static final Pattern SUMMARY = Pattern.compile("(?i)total|sum|mean|average|median");

  private static final Pattern PACKED = Pattern.compile("(?i).*\\.(xz|gz|bz2|zst|zip)");
  private static final Pattern GAP = Pattern.compile("(?i)|[-–—?*x]|#?n/?a|nan|null|none|inf");

  private InputFiles() {}

  static SavedText open(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      throw new InputException(file + ": no such file");
    }
    if (PACKED.matcher(file.toString()).matches()) {
      throw new InputException(file + ": is compressed; unpack it first");
    }
    return SavedText.of(file.toString(), file);
  }

  /**
   * Checks that none of the named files in an output directory is an input.
   *
   * @throws InputException if writing one of them would destroy the input
   */
  public static void requireSpared(Path input, String option, Path directory, List<String> names)
      throws IOException {
    for (String name : names) {
      Path output = directory.resolve(name);
      if (Files.exists(output) && Files.exists(input) && Files.isSameFile(input, output)) {
        throw new InputException(
            "%s %s would overwrite the input %s; choose another directory"
                .formatted(option, directory, input));
      }
    }
  }

  /** Returns whether a cell says that its value is missing. */
  static boolean isGap(String cell) {
    return (cell.isEmpty() || !Character.isDigit(cell.charAt(0))) && GAP.matcher(cell).matches();
  }
}
