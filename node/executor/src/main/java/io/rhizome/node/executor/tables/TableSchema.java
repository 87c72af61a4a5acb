// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tables;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The columns and classes of a converted model of tables.
 *
 * @param matrix true if the model's only input holds all columns; otherwise each column that it
 *     reads is an input
 * @param columns all columns of the original, in its order
 * @param classes the labels, in the order of the probabilities
 */
public record TableSchema(boolean matrix, List<TableColumn> columns, List<Object> classes) {
  /** The name among a model's signed files. */
  public static final String FILE = "rhizome-table.json";

  /** Each holder reads the file into its heap. */
  private static final int MAX_BYTES = 32 << 20;

  /** A later release may add fields. */
  private static final ObjectMapper JSON =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  public TableSchema {
    columns = List.copyOf(columns);
    classes = List.copyOf(classes);
  }

  public static boolean isIn(Manifest manifest) {
    return manifest.files().stream().anyMatch(file -> file.name().equals(FILE));
  }

  /** Reads the file in a model's directory. Blocks. */
  public static TableSchema read(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    if (Files.size(file) > MAX_BYTES) {
      throw new IOException(
          "%s has more than %d bytes; use fewer columns or categories".formatted(FILE, MAX_BYTES));
    }
    TableSchema schema = JSON.readValue(file.toFile(), TableSchema.class);
    if (schema == null || schema.columns.isEmpty()) {
      throw new IOException(FILE + " has no columns");
    }
    return schema;
  }

  /**
   * Returns the key by which a column is found. LightGBM writes the spaces of a name as
   * underscores.
   */
  public static String looseName(String name) {
    return name.replace(' ', '_');
  }
}
