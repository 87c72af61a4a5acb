// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.scheduler.upgrade.Stage;
import io.rhizome.scheduler.upgrade.UpgradeProgress;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a node advertises of an upgrade, such as {@code 3fa9c01b switching none 1 1 0}. Every node
 * repeats the progress that it has heard, so a leaf learns it from the head office alone.
 *
 * @param attempt the {@link UpgradeDocument#attempt}
 */
record UpgradeLabel(String attempt, Stage stage, StageReason cause, UpgradeProgress progress) {
  static final String NAME = "rhizome.upgrade";

  private static final Pattern FORMAT =
      Pattern.compile("(\\w+) (\\w+) ([\\w-]+) (\\d{1,2}) (\\d{1,3}) ([01])( .*)?");

  /** Reads a label. One that is missing, malformed or of another attempt says nothing. */
  static UpgradeLabel read(@Nullable String text, String attempt) {
    Matcher fields = FORMAT.matcher(text != null && text.startsWith(attempt + " ") ? text : "");
    if (!fields.matches()) {
      return new UpgradeLabel(attempt, Stage.UNKNOWN, StageReason.NONE, UpgradeProgress.NONE);
    }
    return new UpgradeLabel(
        attempt,
        Stream.of(Stage.values())
            .filter(stage -> stage.name().equalsIgnoreCase(fields.group(2)))
            .findFirst()
            .orElse(Stage.UNKNOWN),
        StageReason.ofWord(fields.group(3)),
        new UpgradeProgress(
            Integer.parseInt(fields.group(4)),
            Integer.parseInt(fields.group(5)),
            fields.group(6).equals("1")));
  }

  String text() {
    return String.join(
        " ",
        attempt,
        stage.name().toLowerCase(Locale.ROOT),
        cause.word(),
        Integer.toString(progress.wave()),
        Integer.toString(progress.proven()),
        progress.halted() ? "1" : "0");
  }
}
