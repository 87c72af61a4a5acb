// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.api.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.request.api.RefusedException;
import io.rhizome.store.Datatype;
import io.rhizome.text.ConfigException;
import io.rhizome.text.table.CsvRecords;
import io.rhizome.text.table.SavedNumbers;
import java.io.IOException;
import java.io.StringReader;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the items of a job that are records: JSON objects such as {@code {"text": "..."}}, or the
 * rows of a CSV file. Each becomes an instance of {@code :predict}. Not thread-safe.
 */
public final class RecordLines {
  private static final int MAX_RECORD_BYTES = 256 << 10;

  /** The memory of a record's tree, for each of its bytes. */
  private static final int PARSED_BYTES_PER_BYTE = 50;

  private static final Pattern NUMBER =
      Pattern.compile("[+-]?(\\d{1,99}\\.?|\\d{0,99}\\.\\d{1,99})([eE][+-]?\\d{1,3})?");
  private static final ObjectMapper JSON =
      new ObjectMapper(InferRequestReader.JSON.copy())
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private final ModelMetadataResponse model;
  private final Map<String, String> parameters;

  /** The fields that the model reads, by their loose names; true for a text. */
  private final Map<String, Boolean> isText = new HashMap<>();

  private List<String> header = List.of();

  /** The lines of a row whose quoted cell has not ended. */
  private final StringBuilder open = new StringBuilder();

  private boolean quoted;
  private int lastLine;

  public RecordLines(ModelMetadataResponse model, Map<String, String> parameters) {
    this.model = model;
    this.parameters = parameters;
    model
        .getInputsList()
        .forEach(
            input ->
                isText.put(
                    TableSchema.looseName(input.getName()),
                    input.getDatatype().equals(Datatype.BYTES.name())));
    TableFields table = TableFields.of(parameters);
    if (table != null) {
      table.columns().keySet().forEach(name -> isText.put(TableSchema.looseName(name), false));
    }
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

  /** Reads a line of CSV. Returns null for the header, and within a quoted cell. */
  public @Nullable ModelInferRequest readCsv(int number, byte[] line, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
    int breaks = quoted ? number - lastLine : 0;
    reserve((long) open.length() + breaks + line.length, hold);
    lastLine = number;
    try {
      CharBuffer text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(line));
      quoted ^= text.chars().filter(character -> character == '"').count() % 2 == 1;
      open.append("\n".repeat(breaks)).append(text);
      List<String> cells = quoted ? null : takeCells();
      if (cells != null && header.isEmpty()) {
        header = cells;
        return null;
      }
      return cells == null ? null : toRequest(toRecord(cells), hold);
    } catch (IOException | ConfigException e) {
      throw new MalformedException(
          "the row is not CSV of RFC 4180 in UTF-8; rhizome job submit reads other forms", e);
    }
  }

  private @Nullable List<String> takeCells() throws IOException {
    try (CsvRecords row = new CsvRecords("row", new StringReader(open.toString()), ',')) {
      open.setLength(0);
      return row.next();
    }
  }

  /** Fails if the table ends within a row. */
  public void end() throws MalformedException {
    if (quoted) {
      throw new MalformedException("the table ends within a quoted cell; close its quotes");
    }
  }

  private JsonNode toRecord(List<String> cells) throws MalformedException {
    if (cells.size() != header.size()) {
      throw new MalformedException(
          "the row has %d cells, but the header has %d; put a text with a comma into quotes"
              .formatted(cells.size(), header.size()));
    }
    ObjectNode fields = JSON.createObjectNode();
    for (int i = 0; i < cells.size(); i++) {
      String name = header.get(i);
      String cell = cells.get(i).strip();
      if (isText.getOrDefault(TableSchema.looseName(name), true)) {
        fields.put(name, cells.get(i));
      } else if (NUMBER.matcher(cell).matches()) {
        fields.put(name, new BigDecimal(cell));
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
        .filter(field -> isText.containsKey(TableSchema.looseName(field.getKey())))
        .forEach(field -> instance.set(field.getKey(), field.getValue()));
    if (instance.isEmpty()) {
      throw new MalformedException(
          "inputs is missing, and so are the fields %s of a record"
              .formatted(isText.keySet().stream().sorted().limit(12).toList()));
    }
    return InstancesReader.read(
            JSON.writeValueAsBytes(body), model, parameters, Integer.MAX_VALUE, hold)
        .setId(fields.path("id").asText(""))
        .build();
  }
}
