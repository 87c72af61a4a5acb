// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.executor.tables.TableColumn;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.protocol.MetadataNames;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The fields of the records that a converted model of tables takes. A node that does not hold the
 * model lacks its {@link TableSchema}, so the manifest's parameters have them.
 *
 * @param columns the position of each named column, if the model takes one matrix
 * @param words the inputs that a vectorizer reads, which takes no missing text
 * @param unused the columns that the model does not read
 */
public record TableFields(Map<String, Integer> columns, Set<String> words, Set<String> unused) {
  private static final String PARAMETER = "table";

  /** Longer lists are left out, because a manifest has at most 256 KiB. */
  private static final int MAX_PARAMETER_BYTES = 48 << 10;

  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * Returns the parameters that describe a model.
   *
   * @param names the names of the matrix's columns; empty if it has none
   */
  public static Map<String, String> toParameters(
      TableSchema schema, List<String> names, List<TensorSpec> inputs) throws IOException {
    ObjectNode table = JSON.createObjectNode();
    for (TableColumn column : schema.columns()) {
      if (column.holdsWords()) {
        table.withArrayProperty("words").add(column.name());
      } else if (!schema.matrix()
          && inputs.size() == 1
          && !inputs.get(0).name().equals(column.name())) {
        table.withArrayProperty("unused").add(column.name());
      }
    }
    Map<String, String> parameters = new TreeMap<>();
    parameters.put(PARAMETER, table.toString());
    parameters.put(MetadataNames.CATEGORIES, categories(schema));
    parameters.put(MetadataNames.COLUMNS, JSON.writeValueAsString(names));
    parameters.put(MetadataNames.CLASSES, JSON.writeValueAsString(schema.classes()));
    parameters
        .values()
        .removeIf(json ->
            json.equals("[]")
                || json.isEmpty()
                || json.getBytes(StandardCharsets.UTF_8).length > MAX_PARAMETER_BYTES);
    return parameters;
  }

  /** Leaves out the columns for which there is no room. Returns an empty text if none is left. */
  private static String categories(TableSchema schema) throws IOException {
    Map<String, Set<String>> known = new TreeMap<>();
    for (TableColumn column : schema.columns()) {
      if (column.takesUnknown() && !column.texts().isEmpty()) {
        known.put(column.name(), new TreeSet<>(column.texts()));
        if (JSON.writeValueAsBytes(known).length > MAX_PARAMETER_BYTES) {
          known.remove(column.name());
        }
      }
    }
    return known.isEmpty() ? "" : JSON.writeValueAsString(known);
  }

  /** Returns null if the parameters are not those of a converted model of tables. */
  static @Nullable TableFields of(Map<String, String> parameters) {
    JsonNode table = parse(parameters, PARAMETER);
    if (!table.isObject()) {
      return null;
    }
    Map<String, Integer> columns = new LinkedHashMap<>();
    parse(parameters, MetadataNames.COLUMNS)
        .forEach(name -> columns.putIfAbsent(name.asText(), columns.size()));
    return new TableFields(columns, texts(table.path("words")), texts(table.path("unused")));
  }

  /** Adds the lists of columns and classes to a model's metadata. */
  public static ObjectNode describe(ObjectNode metadata, Map<String, String> parameters) {
    // Only gRPC has the classes on its tensors.
    metadata.findParents("datatype").forEach(tensor -> ((ObjectNode) tensor).remove("parameters"));
    for (String name : List.of(MetadataNames.COLUMNS, MetadataNames.CLASSES)) {
      if (parameters.containsKey(PARAMETER) && parse(parameters, name) instanceof ArrayNode list) {
        metadata.withObjectProperty("parameters").set(name, list);
      }
    }
    return metadata;
  }

  private static JsonNode parse(Map<String, String> parameters, String name) {
    String json = parameters.get(name);
    try {
      return json == null ? JSON.missingNode() : JSON.readTree(json);
    } catch (JsonProcessingException usersOwnParameter) {
      return JSON.missingNode();
    }
  }

  private static Set<String> texts(JsonNode list) {
    return list.valueStream().map(JsonNode::asText).collect(Collectors.toSet());
  }
}
