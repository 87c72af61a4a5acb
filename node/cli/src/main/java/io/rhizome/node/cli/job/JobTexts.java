// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import com.google.protobuf.ByteString;
import io.rhizome.client.calls.JobInput;
import io.rhizome.client.calls.MediaRequest;
import io.rhizome.node.protocol.MetadataNames;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Job input with one item for each row that has a text.
 *
 * @param requests makes a row's request
 * @param bytes the length of all texts
 */
record JobTexts(
    JobInputFile source,
    TextRows rows,
    Function<TextRows.Row, ModelInferRequest.Builder> requests,
    long bytes)
    implements JobInput {
  /** The inputs of tasks and preprocessing that take encoded files. */
  private static final Set<String> MEDIA = Set.of("image", "audio");

  /** Returns the input of a model that needs nothing but one text. */
  static Optional<TensorMetadata> textInput(ModelMetadataResponse model) {
    return model.getInputsList().stream()
        .filter(input -> input.getDatatype().equals("BYTES") && !MEDIA.contains(input.getName()))
        .filter(
            input -> model.getInputsCount() == 1 || input.getName().equals(MetadataNames.PROMPT))
        .findFirst();
  }

  /** Checks all rows, so that a fault is reported before anything is uploaded. */
  static JobTexts of(
      JobInputFile source, TextRows rows, ModelMetadataResponse model, Consumer<String> warn)
      throws IOException {
    TensorMetadata input =
        textInput(model)
            .orElseThrow(() ->
                new ConfigException(
                    "%s: holds texts, but model '%s' does not take a single text; leave out --column to send whole rows of a table, or pass one JSON request on each line, or a directory of images or recordings"
                        .formatted(source.name(), model.getName())));
    long bytes = 0;
    long blanks = 0;
    long firstBlank = 0;
    try (TextRows.Cursor cursor = rows.open()) {
      for (TextRows.Row row = cursor.next(); row != null; row = cursor.next()) {
        if (!row.text().isBlank()) {
          bytes += row.text().length();
        } else if (blanks++ == 0) {
          firstBlank = row.line();
        }
      }
    }
    if (bytes == 0) {
      throw new ConfigException(source.name() + ": has no texts");
    }
    if (blanks > 0) {
      warn.accept(
          "warning: %s:%d: has no text; rows left out for that: %d"
              .formatted(source.name(), firstBlank, blanks));
    }
    return new JobTexts(
        source,
        rows,
        row ->
            ModelInferRequest.newBuilder()
                .addInputs(
                    MediaRequest.tensor(input, List.of(ByteString.copyFromUtf8(row.text())))),
        bytes);
  }

  /** Does the same for a table whose columns are the model's inputs. */
  static JobTexts ofColumns(JobInputFile source, TextRows rows, RowInputs inputs)
      throws IOException {
    long bytes = 0;
    try (TextRows.Cursor cursor = rows.open()) {
      for (TextRows.Row row = cursor.next(); row != null; row = cursor.next()) {
        inputs.observe(row);
        bytes += row.text().length();
      }
    }
    if (bytes == 0) {
      throw new ConfigException(source.name() + ": has no rows below its header");
    }
    if (inputs.mayRefuseRows()) {
      try (TextRows.Cursor cursor = rows.open()) {
        for (TextRows.Row row = cursor.next(); row != null; row = cursor.next()) {
          var _ = inputs.toRequest(row);
        }
      }
    }
    return new JobTexts(source, rows, inputs::toRequest, bytes);
  }

  @Override
  public Items from(int first) throws IOException {
    Items items = new Texts(rows.open());
    for (int skipped = 0; skipped < first; skipped++) {
      if (items.next() == null) {
        items.close();
        throw new ConfigException(
            "%s: has %d texts, but %d are already uploaded: pass the original input or another --id"
                .formatted(source.name(), skipped, first));
      }
    }
    return items;
  }

  @Override
  public void close() throws IOException {
    source.close();
  }

  private final class Texts implements Items {
    private final TextRows.Cursor cursor;
    private long read;

    Texts(TextRows.Cursor cursor) {
      this.cursor = cursor;
    }

    @Override
    public @Nullable ModelInferRequest next() throws IOException {
      TextRows.Row row = cursor.next();
      while (row != null && row.text().isBlank()) {
        row = cursor.next();
      }
      if (row == null) {
        return null;
      }
      read += row.text().length();
      return requests.apply(row).setId(row.id()).build();
    }

    @Override
    public long bytesRead() {
      return read;
    }

    @Override
    public void close() throws IOException {
      cursor.close();
    }
  }
}
