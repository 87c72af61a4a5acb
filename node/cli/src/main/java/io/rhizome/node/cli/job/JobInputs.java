// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.client.calls.JobInput;
import io.rhizome.node.protocol.FileInputs;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Chooses the reader for the input that a user names. */
public final class JobInputs {
  private JobInputs() {}

  /**
   * Opens an input: a file, a directory, or {@code -} for standard input.
   *
   * @param column the column of a table that holds the texts; empty if the user named none
   * @param model supplies the model's metadata; not needed for a file of requests
   */
  public static JobInput open(
      String input,
      String column,
      InputStream stdin,
      Supplier<ModelMetadataResponse> model,
      Consumer<String> warn)
      throws IOException {
    return open(input, column, () -> ModelColumns.named(List.of()), stdin, model, warn);
  }

  /**
   * Does the same for a model that may take several columns of a table as one matrix.
   *
   * @param matrix supplies what is known of those columns
   */
  static JobInput open(
      String input,
      String column,
      Supplier<ModelColumns> matrix,
      InputStream stdin,
      Supplier<ModelMetadataResponse> model,
      Consumer<String> warn)
      throws IOException {
    if (!input.equals("-") && Files.isDirectory(Path.of(input))) {
      if (!column.isEmpty()) {
        throw new ConfigException(input + ": is a directory, but --column needs a table");
      }
      return JobFiles.in(Path.of(input), model, warn);
    }
    JobInputFile file = JobInputFile.open(input, stdin);
    try {
      Optional<TextRows> rows = file.rows(column, warn);
      if (rows.isPresent() && rows.get() instanceof WholeRows whole) {
        return ofTable(file, whole, model.get(), matrix, warn);
      }
      return rows.isPresent()
          ? JobTexts.of(file, rows.get(), model.get(), warn)
          : new JobLines(file.name(), file.path(), file.temporary());
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  private static JobInput ofTable(
      JobInputFile file,
      WholeRows rows,
      ModelMetadataResponse model,
      Supplier<ModelColumns> matrix,
      Consumer<String> warn)
      throws IOException {
    ModelColumns columns = matrix.get();
    if (columns.takesImages()) {
      throw new ConfigException(
          "%s: is a table, but model '%s' takes image files, because it was pushed with --preprocess; submit a directory of images or one JSON request on each line, or push the model without --preprocess"
              .formatted(file.name(), model.getName()));
    }
    List<String> names = columns.names();
    boolean undeclared = model.getInputsCount() == 0;
    if (undeclared
        ? names.isEmpty() || model.getPlatform().equals(FileInputs.ENGINE_PLATFORM)
        : JobTexts.textInput(model).isPresent()) {
      // This asks for --column.
      return JobTexts.of(file, TableRows.of(rows.file(), ""), model, warn);
    }

    RowInputs inputs =
        new RowInputs(
            rows.table(), undeclared ? RowInputs.declare(model, names, rows) : model, columns);
    if (names.isEmpty() && inputs.hasMatrix()) {
      warn.accept(
          "warning: the node names no columns for model '%s', so it gets those of %s in the file's order; for another order, pass --columns"
              .formatted(model.getName(), file.name()));
    }
    JobInput input = JobTexts.ofColumns(file, rows, inputs);
    inputs.warnings().forEach(warn);
    return input;
  }
}
