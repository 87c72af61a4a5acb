// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * A YAML document as a JSON tree, with the line number of each value. Values are addressed by JSON
 * pointers, such as {@code /spec/links/0/to}. Duplicate keys and misleading syntax are rejected.
 */
public final class YamlDocument {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final Pattern INTEGER = Pattern.compile("-?(0|[1-9][0-9]{0,17})");
  private static final Pattern DECIMAL =
      Pattern.compile(
          "-?([0-9]{1,18}(\\.[0-9]{1,18})?|\\.[0-9]{1,18})([eE](-0?|\\+0?)?[1-9][0-9]?)?");
  private static final int MAX_DIGITS = 18;
  private static final Pattern TYPOGRAPHIC_QUOTES = Pattern.compile("[“„”‘‚’].*[“”‘’]");
  private static final List<Tag> PLAIN =
      List.of(Tag.STR, Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.TIMESTAMP);

  /** YAML's own limit for a key without a question mark. */
  private static final int MAX_KEY_CHARS = 1_024;

  private final String file;
  private final Scalars scalars;
  private final Node document;
  private final ObjectNode root;

  /** The JSON types that the scalars of a document get. */
  public enum Scalars {
    /** Text as it was written, for readers that know the type of each field. */
    TEXT,
    /**
     * Text, numbers and booleans, for documents stored as JSON. Rejects anchors, and scalars whose
     * type differs between YAML versions.
     */
    JSON
  }

  YamlDocument(String file, Scalars scalars, Node document) {
    this.file = file;
    this.scalars = scalars;
    this.document = document;
    if (!(value("", document) instanceof ObjectNode object)) {
      throw refuse("", "expected 'key: value' lines");
    }
    this.root = object;
  }

  /**
   * Reads every document of a text; empty ones are left out.
   *
   * @param file the name of the text, for messages
   * @throws InputException naming the line
   */
  public static List<YamlDocument> parseAll(String file, String text, Scalars scalars) {
    List<YamlDocument> documents = new ArrayList<>();
    for (Node node : YamlSyntax.parse(file, text)) {
      if (!node.getTag().equals(Tag.NULL)) {
        documents.add(new YamlDocument(file, scalars, node));
      }
    }
    return documents;
  }

  /** Reads a text of one document, with scalars as text; an empty text is an empty mapping. */
  public static YamlDocument parse(String file, String text) {
    List<YamlDocument> documents = parseAll(file, text, Scalars.TEXT);
    if (documents.size() > 1) {
      throw documents.get(1).refuse("", "a second document begins here; write it to its own file");
    }
    return documents.isEmpty()
        ? new YamlDocument(file, Scalars.TEXT, YamlSyntax.parse(file, "{}").get(0))
        : documents.get(0);
  }

  /** The whole document. */
  public ObjectNode root() {
    return root;
  }

  /** Returns {@code file:line: } for a value or its nearest existing ancestor. */
  public String at(String pointer) {
    return at(line(document, JsonPointer.compile(pointer), line(document)));
  }

  /** Returns the line of the key or list item that a path leads to, or as near as it exists. */
  private static int line(Node node, JsonPointer path, int nearest) {
    int index = path.getMatchingIndex();
    if (node instanceof SequenceNode list && index >= 0 && index < list.getValue().size()) {
      Node item = list.getValue().get(index);
      return line(item, path.tail(), line(item));
    }
    if (node instanceof MappingNode mapping) {
      for (NodeTuple entry : mapping.getValue()) {
        if (entry.getKeyNode() instanceof ScalarNode key && path.matchesProperty(key.getValue())) {
          return line(entry.getValueNode(), path.tail(), line(key));
        }
      }
    }
    return nearest;
  }

  private String at(int line) {
    return file + ":" + line + ": ";
  }

  /** Creates an error whose message starts with the value's location. */
  public InputException refuse(String pointer, String message) {
    return new InputException(at(pointer) + message);
  }

  /** The pointer of a field of an object. */
  public static String child(String pointer, String field) {
    return pointer + "/" + field.replace("~", "~0").replace("/", "~1");
  }

  /** A pointer as people write it: {@code spec.links[0].to} for {@code /spec/links/0/to}. */
  public static String dotted(String pointer) {
    return pointer
        .replaceAll("/(\\d+)(?=/|$)", "[$1]")
        .replaceFirst("^/", "")
        .replace('/', '.')
        .replace("~1", "/")
        .replace("~0", "~");
  }

  private JsonNode value(String pointer, Node node) {
    if (node.getAnchor() != null && scalars == Scalars.JSON) {
      throw refuse(pointer, "anchors and aliases are not allowed; write it out");
    }
    if (node instanceof MappingNode mapping) {
      requireTag(pointer, node, List.of(Tag.MAP));
      return object(pointer, mapping);
    }
    if (node instanceof SequenceNode sequence) {
      requireTag(pointer, node, List.of(Tag.SEQ));
      ArrayNode array = NODES.arrayNode();
      for (Node item : sequence.getValue()) {
        array.add(value(pointer + "/" + array.size(), item));
      }
      return array;
    }
    return scalar(pointer, (ScalarNode) node);
  }

  private ObjectNode object(String pointer, MappingNode mapping) {
    ObjectNode object = NODES.objectNode();
    for (NodeTuple entry : mapping.getValue()) {
      int line = line(entry.getKeyNode());
      if (!(entry.getKeyNode() instanceof ScalarNode key)
          || key.getTag().equals(Tag.MERGE)
          || key.getAnchor() != null) {
        throw new InputException(
            at(line) + "a key must be plain text; anchors and '<<' are not allowed");
      }
      String field = key.getValue();
      if (field.length() > MAX_KEY_CHARS) {
        throw new InputException(
            "%sa key has %d characters; the limit is %d"
                .formatted(at(line), field.length(), MAX_KEY_CHARS));
      }
      String below = child(pointer, field);
      if (object.has(field)) {
        throw new InputException(at(line) + "key '" + dotted(below) + "' appears twice");
      }
      requireNoLookalikes(below, key);
      object.set(field, value(below, entry.getValueNode()));
    }
    return object;
  }

  private JsonNode scalar(String pointer, ScalarNode node) {
    String text = node.getValue();
    Tag tag = node.getTag();
    if (tag.equals(Tag.NULL)) {
      return NODES.nullNode();
    }
    requireTag(pointer, node, PLAIN);
    requireNoLookalikes(pointer, node);
    return scalars == Scalars.JSON ? json(pointer, text, tag) : NODES.textNode(text);
  }

  private JsonNode json(String pointer, String text, Tag tag) {
    if (tag.equals(Tag.STR) || tag.equals(Tag.TIMESTAMP)) {
      return NODES.textNode(text);
    }
    if (tag.equals(Tag.BOOL)) {
      if (text.equalsIgnoreCase("true") || text.equalsIgnoreCase("false")) {
        return NODES.booleanNode(text.equalsIgnoreCase("true"));
      }
      throw unclear(pointer, text, "true or false");
    }
    if (tag.equals(Tag.INT)) {
      if (INTEGER.matcher(text).matches()) {
        return NODES.numberNode(Long.parseLong(text));
      }
      throw unclear(pointer, text, "a decimal number of at most 18 digits");
    }
    if (DECIMAL.matcher(text).matches()) {
      BigDecimal number = new BigDecimal(text);
      if (number.scale() <= MAX_DIGITS && number.precision() - number.scale() <= MAX_DIGITS) {
        return NODES.numberNode(number);
      }
    }
    throw unclear(pointer, text, "a decimal number such as 0.25");
  }

  private InputException unclear(String pointer, String text, String expected) {
    return refuse(
        pointer,
        "'%s': write %s, or \"%s\" in quotes if it is text"
            .formatted(dotted(pointer), expected, text));
  }

  private void requireTag(String pointer, Node node, List<Tag> allowed) {
    if (!allowed.contains(node.getTag())) {
      throw refuse(pointer, "tags such as '" + node.getTag().getValue() + "' are not allowed");
    }
  }

  /** Rejects characters that look like spaces or quotes but are ordinary text to YAML. */
  private void requireNoLookalikes(String pointer, ScalarNode node) {
    String text = node.getValue();
    if (node.getScalarStyle() != ScalarStyle.PLAIN) {
      return;
    }
    if (text.startsWith("\u00a0") || text.endsWith("\u00a0") || text.contains(":\u00a0")) {
      throw refuse(pointer, YamlSyntax.NO_BREAK_SPACE);
    }
    if (TYPOGRAPHIC_QUOTES.matcher(text).matches()) {
      throw refuse(pointer, "%s has typographic quotes; type \" or '".formatted(text));
    }
  }

  private static int line(Node node) {
    return node.getStartMark().getLine() + 1;
  }
}
