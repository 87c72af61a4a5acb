// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.rhizome.node.api.json.JobResultWriter;
import io.rhizome.v1.JobResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A directory with a file for each item of a job; those that failed lie in one of their own. */
final class ResultFiles {
  private final Path good;
  private final Path failed;
  private int goodCount;
  private int failedCount;

  /** Makes the directory where there is none. */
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
      // It may have failed when results were last written.
      Files.deleteIfExists(failed.resolve(name));
      goodCount++;
    }
  }

  String summary() {
    return "%d results in %s, %d failed items in %s"
        .formatted(goodCount, good, failedCount, failed);
  }
}
