// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import com.google.protobuf.TextFormat;
import io.rhizome.mesh.v1.UsageCounts;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.nio.charset.StandardCharsets;

/**
 * Stores link usage in one file per month of the year, so that a node with a wrong date keeps the
 * count of the true month. If only its year is wrong, the counts that it displaces move to a second
 * file. Peers also hold the counts. Blocks. Not thread-safe.
 */
final class UsageFiles {
  private static final StateFormat<UsageCounts> FORMAT =
      StateFormat.fetched(
          new StateFormat.Codec<>(
              counts -> TextFormat.printer().printToString(counts).getBytes(StandardCharsets.UTF_8),
              content ->
                  TextFormat.parse(
                      new String(content, StandardCharsets.UTF_8), UsageCounts.class)));

  private final StateDirectory directory;
  private UsageCounts saved = UsageCounts.getDefaultInstance();

  UsageFiles(StateDirectory directory) {
    this.directory = directory;
  }

  /** Merges the stored counts of its month into {@code usage}. */
  void restore(MonthlyUsage usage) {
    file(usage, "").read().ifPresent(usage::merge);
    file(usage, "-before").read().ifPresent(usage::merge);
  }

  /** Stores the counts if they have changed. */
  void save(MonthlyUsage usage) {
    UsageCounts counts = usage.allCounts();
    if (counts.getCountsCount() == 0 || counts.equals(saved)) {
      return;
    }
    if (!counts.getMonth().equals(saved.getMonth())) {
      file(usage, "")
          .read()
          .filter(stored -> !stored.getMonth().equals(counts.getMonth()))
          .ifPresent(file(usage, "-before")::writeEventually);
    }
    file(usage, "").writeEventually(counts);
    saved = counts;
  }

  private StateFile<UsageCounts> file(MonthlyUsage usage, String suffix) {
    return directory.file("month-" + usage.month().getMonthValue() + suffix + ".txt", FORMAT);
  }
}
