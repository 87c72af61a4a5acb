// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.store.Datatype;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Excerpt;
import io.rhizome.text.table.CsvRecords;
import io.rhizome.text.table.SavedNumbers;
import io.rhizome.text.table.SavedTable;
import java.io.IOException;
import java.io.StringReader;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the items of a job that are records: JSON objects such as {@code {"text": "..."}}, or the
 * rows of a CSV file. Each becomes an instance of {@code :predict}. Not thread-safe.
 */
public final class RecordLines {
  private static final int MAX_RECORD_BYTES = 256 << 10;

  /** The memory of a record's tree, for each of its bytes. */
  private static final int PARSED_BYTES_PER_BYTE = 50;

  /** Reading a longer number would take quadratic time. */
  private static final int MAX_NUMBER_CHARACTERS = 200;

  private static final ObjectMapper JSON =
      new ObjectMapper(InferRequestReader.JSON.copy())
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private final ModelMetadataResponse model;
  private final Map<String, String> parameters;

  /** The fields that the model reads, by their loose names; true for a text. */
  private final Map<String, Boolean> isText = new HashMap<>();

  /** The fields and {@code id}, by their folded names; empty if two differ only in case. */
  private final Map<String, String> byFoldedName = new HashMap<>();

  private SavedTable.@Nullable Header header;

  /** The field of each column. */
  private List<String> names = List.of();

  private SavedNumbers numbers = new SavedNumbers("", ',');

  /** The lines up to the header, or those of a row whose quoted cell has not ended. */
  private final StringBuilder open = new StringBuilder();

  /** The lines so far in which the header was sought. */
  private int linesToHeader;

  private boolean hasItems;
  private boolean quoted;
  private int lastLine;

  public RecordLines(ModelMetadataResponse model, Map<String, String> parameters) {
    this.model = model;
    this.parameters = parameters;
    model
        .getInputsList()
        .forEach(input ->
            isText.put(
                TableSchema.looseName(input.getName()),
                input.getDatatype().equals(Datatype.BYTES.name())));
    TableFields table = TableFields.of(parameters);
    if (table != null) {
      table.columns().keySet().forEach(name -> isText.put(TableSchema.looseName(name), false));
    }
    Stream.concat(
            model.getInputsList().stream().map(ModelMetadataResponse.TensorMetadata::getName),
            table == null ? Stream.empty() : table.columns().keySet().stream())
        .forEach(name -> byFoldedName.merge(folded(name), name, (a, b) -> a.equals(b) ? a : ""));
    byFoldedName.putIfAbsent("id", "id");
  }

  private static String folded(String name) {
    return TableSchema.looseName(SavedTable.folded(name));
  }

  /** Returns the field that a column stands for. Case matters only if it must. */
  private String fieldOf(String column) {
    return isField(column) ? column : byFoldedName.getOrDefault(folded(column), "");
  }

  /** Returns whether a line is an object that has fields, but not {@code inputs}. */
  public static boolean isRecord(byte[] line) {
    try (JsonParser json = InferRequestReader.JSON.createParser(line)) {
      if (json.nextToken() != JsonToken.START_OBJECT || json.nextToken() != JsonToken.FIELD_NAME) {
        return false;
      }
      for (String name = json.currentName(); name != null; name = json.nextFieldName()) {
        if (name.equals("inputs")) {
          return false;
        }
        json.nextToken();
        json.skipChildren();
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Reads a line that {@link #isRecord is a record}. */
  public ModelInferRequest readObject(byte[] line, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
    reserve(line.length, hold);
    try {
      return toRequest(JSON.readTree(line), hold);
    } catch (IOException e) {
      throw new MalformedException(
          "the record is not one JSON object; put each on a line of its own", e);
    }
  }

  /** Reads a line of a table. Returns null up to the header, and within a quoted cell. */
  public @Nullable ModelInferRequest readCsv(int number, byte[] line, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
    int breaks = quoted ? number - lastLine : 0;
    reserve((long) open.length() + breaks + line.length, hold);
    lastLine = number;
    String text = new String(line, StandardCharsets.UTF_8);
    open.append("\n".repeat(breaks)).append(text);
    try {
      SavedTable.Header known = header;
      if (known == null) {
        findHeader();
        return null;
      }
      if (!quoted && replacesTitle(known, text)) {
        return null;
      }
      boolean toggles = text.chars().filter(character -> character == '"').count() % 2 == 1;
      List<String> cells = quoted && !toggles ? null : takeCells(known.separator(), toggles);
      SavedTable.Row row = cells == null ? null : known.row("", number, cells);
      if (cells == null || row == null) {
        return null;
      }
      if (cells.size() < names.size()) {
        throw new MalformedException(
            "the row has %d cells, but the header has %d; write an empty cell for a missing value"
                .formatted(cells.size(), names.size()));
      }
      hasItems = true;
      return toRequest(toRecord(row), hold);
    } catch (IOException | ConfigException e) {
      // The caller names the line.
      throw new MalformedException(String.valueOf(e.getMessage()).replaceFirst("^:\\d+: ", ""), e);
    }
  }

  private void findHeader() throws IOException, MalformedException {
    SavedTable.Header found = headerIn(open.append('\n').toString());
    if (found != null) {
      useHeader(found);
    } else if (++linesToHeader == SavedTable.MAX_ROWS_TO_HEADER) {
      throw missingHeader();
    }
  }

  private SavedTable.@Nullable Header headerIn(String lines) throws IOException {
    return SavedTable.findHeader(lines, column -> isField(fieldOf(column))).orElse(null);
  }

  /**
   * A title such as {@code Text,,} passes for the header until the real one arrives. Returns true
   * if this line is the real one, which then takes the title's place.
   */
  private boolean replacesTitle(SavedTable.Header known, String line)
      throws IOException, MalformedException {
    if (!mayBeTitle(known) || linesToHeader == SavedTable.MAX_ROWS_TO_HEADER) {
      return false;
    }
    linesToHeader++;
    SavedTable.Header found = headerIn(line);
    if (found == null || mayBeTitle(found)) {
      return false;
    }
    if (hasItems) {
      throw new MalformedException(
          "the row looks like a header below a title; remove the title, or put the row's text into quotes");
    }
    useHeader(found);
    return true;
  }

  private static boolean mayBeTitle(SavedTable.Header row) {
    return row.cells().stream().skip(1).allMatch(String::isEmpty);
  }

  private void useHeader(SavedTable.Header found) throws MalformedException {
    Set<String> exact = new HashSet<>(found.cells());
    names =
        found.cells().stream()
            .map(column -> exact.contains(fieldOf(column)) ? column : fieldOf(column))
            .toList();
    Set<String> seen = new HashSet<>();
    for (String name : names) {
      if (isField(name) && !seen.add(name)) {
        throw new MalformedException(
            "several columns are named %s; rename all but one".formatted(Excerpt.of(name)));
      }
    }
    header = found;
    numbers = new SavedNumbers("", found.separator());
    open.setLength(0);
  }

  private boolean isField(String name) {
    return isText.containsKey(TableSchema.looseName(name));
  }

  private List<String> someFields() {
    return isText.keySet().stream().sorted().limit(12).toList();
  }

  private MalformedException missingHeader() {
    return new MalformedException(
        "the table has no header with the columns %s; put one above its rows"
            .formatted(someFields()));
  }

  /**
   * Returns the cells of the open row; null if it is empty or goes on in the next line.
   *
   * @param toggles whether the last line has an odd number of quotes
   */
  private @Nullable List<String> takeCells(char separator, boolean toggles)
      throws IOException, MalformedException {
    try (CsvRecords records = new CsvRecords("", new StringReader(open.toString()), separator)) {
      List<String> cells = records.next();
      if (records.next() != null) {
        throw new MalformedException("the row has a stray quote; put its cell into quotes");
      }
      open.setLength(0);
      quoted = false;
      return cells;
    } catch (ConfigException e) {
      if (quoted || !toggles) {
        throw e;
      }
      quoted = true;
      return null;
    }
  }

  /** Fails if the table ends before its header, or within a row. */
  public void end() throws MalformedException {
    if (header == null && linesToHeader > 0) {
      throw missingHeader();
    }
    if (quoted) {
      throw new MalformedException("the table ends within a quoted cell; close its quotes");
    }
  }

  private JsonNode toRecord(SavedTable.Row row) {
    ObjectNode fields = JSON.createObjectNode();
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      String cell = row.cells().get(i);
      if (isText.getOrDefault(TableSchema.looseName(name), true)) {
        fields.put(name, cell);
      } else if (cell.length() <= MAX_NUMBER_CHARACTERS && SavedNumbers.isNumber(cell)) {
        numbers.observe(cell);
        fields.put(name, new BigDecimal(numbers.toPlain(cell, row.line(), name)));
      } else if (cell.matches("(?i)true|false")) {
        fields.put(name, Boolean.parseBoolean(cell));
      } else {
        fields.put(name, SavedNumbers.isMissing(cell) ? null : cell);
      }
    }
    return fields;
  }

  private static void reserve(long bytes, InFlightBytes.Hold hold) throws RefusedException {
    if (bytes > MAX_RECORD_BYTES) {
      throw RefusedException.tooLarge(
          "a record has more than %d bytes; send it as an inference request"
              .formatted(MAX_RECORD_BYTES));
    }
    RefusedException.reserveOrThrow(hold, PARSED_BYTES_PER_BYTE * bytes);
  }

  private ModelInferRequest toRequest(JsonNode fields, InFlightBytes.Hold hold)
      throws IOException, MalformedException, RefusedException {
    ObjectNode body = JSON.createObjectNode();
    ObjectNode instance = body.putArray("instances").addObject();
    fields
        .propertyStream()
        .filter(field -> isField(field.getKey()))
        .forEach(field -> instance.set(field.getKey(), field.getValue()));
    if (instance.isEmpty()) {
      throw new MalformedException(
          "inputs is missing, and so are the fields %s of a record".formatted(someFields()));
    }
    return InstancesReader.read(
            JSON.writeValueAsBytes(body), model, parameters, Integer.MAX_VALUE, hold)
        .setId(fields.path("id").asText(""))
        .build();
  }
}
