// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.client.calls.JobInput;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.function.Supplier;

/** Chooses the reader for the input that a user names. */
final class JobInputs {
  private JobInputs() {}

  /**
   * Opens an input: a file of JSON lines, a directory, or {@code -} for JSON lines on standard
   * input, which are copied to a temporary file first.
   *
   * @param model supplies the model's metadata; needed only for a directory
   */
  static JobInput open(String input, InputStream stdin, Supplier<ModelMetadataResponse> model)
      throws IOException {
    if (input.equals("-")) {
      Path copy = Files.createTempFile("rhizome-job-", ".jsonl");
      try {
        Files.copy(stdin, copy, StandardCopyOption.REPLACE_EXISTING);
      } catch (IOException e) {
        Files.deleteIfExists(copy);
        throw e;
      }
      return new JobLines("standard input", copy, true);
    }
    Path path = Path.of(input);
    if (Files.isDirectory(path)) {
      return JobFiles.in(path, model);
    }
    if (!Files.isReadable(path)) {
      throw new ConfigException(input + ": no such file, or not readable");
    }
    return new JobLines(input, path, false);
  }
}
