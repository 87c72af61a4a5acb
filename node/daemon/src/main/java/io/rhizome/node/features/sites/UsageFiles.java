// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.sites;

import com.google.protobuf.TextFormat;
import io.rhizome.mesh.v1.UsageCounts;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores link usage in one file per month of the year, so that a node that starts with a wrong date
 * keeps the count of the true month. Logs failures, because peers also hold the counts. Blocks. Not
 * thread-safe.
 */
final class UsageFiles {
  private static final Logger log = LoggerFactory.getLogger(UsageFiles.class);

  private final Path directory;
  private UsageCounts saved = UsageCounts.getDefaultInstance();
  private boolean failing;

  UsageFiles(Path directory) {
    this.directory = directory;
  }

  /** Merges the stored counts of its month into {@code usage}. */
  void restore(MonthlyUsage usage) {
    Path file = file(usage);
    try {
      if (Files.exists(file)) {
        usage.merge(TextFormat.parse(Files.readString(file), UsageCounts.class));
      }
    } catch (IOException e) {
      log.warn(
          "cannot read {}; link usage continues from the counts of peers: {}", file, e.toString());
    }
  }

  /** Stores the counts if they have changed. */
  void save(MonthlyUsage usage) {
    UsageCounts counts = usage.allCounts();
    if (counts.getCountsCount() == 0 || counts.equals(saved)) {
      return;
    }
    try {
      DurableFiles.replacePrivate(file(usage), TextFormat.printer().printToString(counts));
      saved = counts;
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        log.warn("cannot store link usage in {}: {}", file(usage), e.toString());
      }
      failing = true;
    }
  }

  private Path file(MonthlyUsage usage) {
    return directory.resolve("month-" + usage.month().getMonthValue() + ".txt");
  }
}
