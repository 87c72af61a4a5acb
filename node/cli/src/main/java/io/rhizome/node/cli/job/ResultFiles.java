// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.node.serving.api.json.JobResultWriter;
import io.rhizome.v1.JobResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Writes one file per job item. Failed items go to a subdirectory. */
final class ResultFiles {
  private final Path good;
  private final Path failed;
  private int goodCount;
  private int failedCount;

  /** Creates the directory if necessary. */
  ResultFiles(Path directory) throws IOException {
    this.good = Files.createDirectories(directory);
    this.failed = directory.resolve("failed");
  }

  void write(JobResult result) throws IOException {
    String name = "item-%06d.json".formatted(result.getItem());
    byte[] line = JobResultWriter.line(result);
    if (result.hasError()) {
      Files.write(Files.createDirectories(failed).resolve(name), line);
      failedCount++;
    } else {
      Files.write(good.resolve(name), line);
      // The item may have been written as failed before a retry.
      Files.deleteIfExists(failed.resolve(name));
      goodCount++;
    }
  }

  String summary() {
    return "%d results in %s, %d failed items in %s"
        .formatted(goodCount, good, failedCount, failed);
  }
}
