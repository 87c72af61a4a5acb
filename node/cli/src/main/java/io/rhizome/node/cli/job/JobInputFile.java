// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.node.executor.image.MediaFormat;
import io.rhizome.text.ConfigException;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedText;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The file that a user names as a job's input.
 *
 * @param name the name used in messages
 * @param temporary true to delete the file on close
 */
record JobInputFile(String name, Path path, boolean temporary) implements Closeable {
  private static final int SIGNATURE_BYTES = 1 << 10;

  /** Opens a file, or {@code -} for standard input. Pipes are copied, to be read many times. */
  static JobInputFile open(String input, InputStream stdin) throws IOException {
    if (input.equals("-")) {
      return copy("standard input", stdin);
    }
    Path path = Path.of(input);
    if (!Files.isReadable(path) || Files.isDirectory(path)) {
      throw new ConfigException(input + ": no such file, or not readable");
    }
    if (Files.isRegularFile(path)) {
      return new JobInputFile(input, path, false);
    }
    try (InputStream pipe = Files.newInputStream(path)) {
      return copy(input, pipe);
    }
  }

  private static JobInputFile copy(String name, InputStream content) throws IOException {
    Path copy = Files.createTempFile("rhizome-job-", ".jsonl");
    // A command that is interrupted does not close the file.
    copy.toFile().deleteOnExit();
    try (var out = Files.newOutputStream(copy)) {
      content.transferTo(out);
    } catch (IOException e) {
      Files.deleteIfExists(copy);
      throw e;
    }
    return new JobInputFile(name, copy, true);
  }

  /**
   * Returns the rows of texts; empty if the file holds requests.
   *
   * @param column the column or field of the texts; empty if the user named none
   */
  Optional<TextRows> rows(String column, Consumer<String> warn) throws IOException {
    String head = head().stripLeading();
    boolean objects = head.matches("(?s)\\{\\s*[\"}].*");
    if (objects && (!column.isEmpty() || JsonRows.begins(head))) {
      return Optional.of(JsonRows.of(text(), column.isEmpty() ? JsonRows.USUAL_FIELD : column));
    }
    if (head.matches("(?s)\\[\\s*[{\"].*") && !isNamed("txt|csv|tsv")) {
      throw new ConfigException(
          name + ": is one JSON array; put each element on a line of its own: jq -c '.[]' FILE");
    }
    if (!objects && (!column.isEmpty() || isNamed("csv|tsv|tab"))) {
      SavedText table = text();
      return Optional.of(
          column.isBlank()
              ? new WholeRows(table, SavedTable.whole(table))
              : TableRows.of(table, column));
    }
    boolean mayBeJson = head.isEmpty() || head.startsWith("{") || isNamed("jsonl?|ndjson");
    if (objects || (mayBeJson && !isNamed("txt"))) {
      return Optional.empty();
    }
    if (!isNamed("txt") || head.lines().findFirst().orElse("").strip().contains("\t")) {
      warn.accept(
          "note: each line of " + name + " is read as one text; if it is a table, pass --column");
    }
    return Optional.of(new LineRows(text()));
  }

  private boolean isNamed(String extensions) {
    return name.toLowerCase(Locale.ROOT).matches("(?s).*\\.(" + extensions + ")");
  }

  private String head() throws IOException {
    try {
      return new SavedText(name, path).head();
    } catch (ConfigException e) {
      try (InputStream in = Files.newInputStream(path)) {
        if (MediaFormat.isDecoded(ByteBuffer.wrap(in.readNBytes(SIGNATURE_BYTES)))) {
          throw new ConfigException(
              name + ": is an image or a recording; put it into a directory, and submit that", e);
        }
      }
      throw e;
    }
  }

  private SavedText text() throws IOException {
    return SavedText.of(name, path);
  }

  @Override
  public void close() throws IOException {
    if (temporary) {
      Files.deleteIfExists(path);
    }
  }
}
