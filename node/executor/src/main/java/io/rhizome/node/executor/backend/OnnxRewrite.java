// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.devices.HostSystem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Copies an ONNX file without two defaults of the converters for scikit-learn and LightGBM:
 *
 * <ul>
 *   <li>ZipMap, which turns each row of probabilities into a map. The copy returns the rows.
 *   <li>A StringNormalizer without a locale, for which the runtime needs {@code en_US.UTF-8}. The
 *       copy names {@link #LOCALE}, which comes with the system and changes case alike.
 * </ul>
 *
 * <p>The copy also lacks the defaults of {@link OptionalInputs}, so that a call can set those
 * inputs. It gets the checks of {@link OnnxTies}.
 *
 * <p>The file is mapped, so its weights take no heap. The field numbers are those of {@code
 * onnx.proto}. Only for files that the runtime has parsed.
 */
public final class OnnxRewrite {
  public static final int MODEL_GRAPH = 7;
  static final int GRAPH_NODE = 1;
  static final int GRAPH_INITIALIZER = 5;
  static final int TENSOR_NAME = 8;
  static final int GRAPH_OUTPUT = 12;
  private static final int GRAPH_VALUE_INFO = 13;
  static final int NODE_NAME = 3;
  static final int NODE_OPERATOR = 4;
  static final int NODE_ATTRIBUTE = 5;
  private static final int ATTRIBUTE_TEXT = 4;
  static final int ATTRIBUTE_TYPE = 20;
  static final int NAME = 1;
  static final int VALUE_TYPE = 2;
  static final int TYPE_TENSOR = 1;
  private static final int TYPE_SEQUENCE = 4;
  private static final int TYPE_MAP = 5;
  static final int ELEMENT_TYPE = 1;

  private static final int FLOAT = 1;
  private static final int STRING_ATTRIBUTE = 3;

  private static final int VARINT = 0;
  private static final int FIXED64 = 1;
  private static final int DELIMITED = 2;
  static final int FIXED32 = 5;

  /** A locale that each installation of this system has. */
  private static final String LOCALE =
      HostSystem.WINDOWS ? "en-US" : HostSystem.MAC ? "en_US.UTF-8" : "C.UTF-8";

  /** A protobuf field: all its bytes, and those after its tag and length. */
  public record Field(int number, ByteBuffer whole, ByteBuffer content) {}

  private OnnxRewrite() {}

  /** Writes the copy to an empty file. Blocks. */
  static void copy(Path model, Path target, List<String> optionalInputs) throws IOException {
    try (MappedFile in = MappedFile.open(model);
        FileChannel out = FileChannel.open(target, StandardOpenOption.WRITE)) {
      for (Field field : fields(in.bytes())) {
        List<ByteBuffer> pieces =
            field.number() == MODEL_GRAPH
                ? graph(field, optionalInputs, OnnxTies.checksFor(in.bytes()))
                : List.of(field.whole());
        for (ByteBuffer piece : pieces) {
          while (piece.hasRemaining()) {
            out.write(piece);
          }
        }
      }
    }
  }

  private static List<ByteBuffer> graph(
      Field graph, List<String> optionalInputs, List<ByteBuffer> added) {
    List<ByteBuffer> pieces = new ArrayList<>();
    for (Field field : fields(graph.content())) {
      pieces.addAll(
          switch (field.number()) {
            case GRAPH_NODE -> node(field);
            case GRAPH_INITIALIZER ->
                optionalInputs.stream()
                        .map(OnnxRewrite::utf8)
                        .anyMatch(child(field.content(), TENSOR_NAME)::equals)
                    ? List.<ByteBuffer>of()
                    : List.of(field.whole());
            case GRAPH_OUTPUT, GRAPH_VALUE_INFO -> value(field);
            default -> List.of(field.whole());
          });
    }
    pieces.addAll(added);
    return message(MODEL_GRAPH, pieces);
  }

  private static List<ByteBuffer> node(Field node) {
    List<Field> fields = fields(node.content());
    ByteBuffer operator = child(node.content(), NODE_OPERATOR);
    List<ByteBuffer> pieces = new ArrayList<>();
    if (operator.equals(utf8("ZipMap"))) {
      // Keeps the inputs, the outputs and the name.
      fields.stream()
          .filter(field -> field.number() <= NODE_NAME)
          .forEach(field -> pieces.add(field.whole()));
      pieces.addAll(text(NODE_OPERATOR, "Identity"));
    } else if (operator.equals(utf8("StringNormalizer"))
        && fields.stream().filter(OnnxRewrite::isLocale).allMatch(OnnxRewrite::needsLinux)) {
      List<ByteBuffer> locale = new ArrayList<>(text(NAME, "locale"));
      locale.addAll(text(ATTRIBUTE_TEXT, LOCALE));
      locale.add(number(ATTRIBUTE_TYPE, STRING_ATTRIBUTE));
      fields.stream().filter(field -> !isLocale(field)).forEach(field -> pieces.add(field.whole()));
      pieces.addAll(message(NODE_ATTRIBUTE, locale));
    } else {
      return List.of(node.whole());
    }
    return message(GRAPH_NODE, pieces);
  }

  /** Conversions name Linux's locale, which a node on another system replaces with its own. */
  private static boolean needsLinux(Field locale) {
    return (HostSystem.WINDOWS || HostSystem.MAC)
        && child(locale.content(), ATTRIBUTE_TEXT).equals(utf8("C.UTF-8"));
  }

  private static boolean isLocale(Field field) {
    return field.number() == NODE_ATTRIBUTE && child(field.content(), NAME).equals(utf8("locale"));
  }

  /** Declares a sequence of maps as a tensor of floats. */
  private static List<ByteBuffer> value(Field value) {
    if (!child(value.content(), VALUE_TYPE, TYPE_SEQUENCE, ELEMENT_TYPE, TYPE_MAP).hasRemaining()) {
      return List.of(value.whole());
    }
    List<ByteBuffer> pieces = message(NAME, List.of(child(value.content(), NAME)));
    List<ByteBuffer> floats = message(TYPE_TENSOR, List.of(number(ELEMENT_TYPE, FLOAT)));
    pieces.addAll(message(VALUE_TYPE, floats));
    return message(value.number(), pieces);
  }

  /** Follows field numbers into a message. Returns no bytes if a field is absent. */
  public static ByteBuffer child(ByteBuffer message, int... path) {
    ByteBuffer found = message;
    for (int number : path) {
      found =
          fields(found).stream()
              .filter(field -> field.number() == number)
              .map(Field::content)
              .findFirst()
              .orElse(ByteBuffer.allocate(0));
    }
    return found;
  }

  public static List<Field> fields(ByteBuffer message) {
    List<Field> fields = new ArrayList<>();
    ByteBuffer rest = message.slice();
    while (rest.hasRemaining()) {
      int start = rest.position();
      long tag = readVarint(rest);
      int length =
          switch ((int) (tag & 7)) {
            case VARINT -> {
              readVarint(rest);
              yield 0;
            }
            case FIXED64 -> Long.BYTES;
            case FIXED32 -> Integer.BYTES;
            case DELIMITED -> Math.toIntExact(readVarint(rest));
            default -> throw new IllegalArgumentException("ONNX has no wire type " + (tag & 7));
          };
      ByteBuffer content = rest.slice(rest.position(), length);
      rest.position(rest.position() + length);
      fields.add(new Field((int) (tag >>> 3), rest.slice(start, rest.position() - start), content));
    }
    return fields;
  }

  /** Returns the values of an integer field, whether they are packed or not. */
  public static List<Long> integers(ByteBuffer message, int number) {
    return OptionalInputs.varints(fields(message), Set.of(number));
  }

  static long readVarint(ByteBuffer bytes) {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = bytes.get();
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }

  public static ByteBuffer number(int number, long value) {
    return header(number, VARINT, value);
  }

  public static List<ByteBuffer> text(int number, String text) {
    return message(number, List.of(utf8(text)));
  }

  public static List<ByteBuffer> message(int number, List<ByteBuffer> content) {
    List<ByteBuffer> pieces = new ArrayList<>();
    pieces.add(header(number, DELIMITED, content.stream().mapToLong(ByteBuffer::remaining).sum()));
    pieces.addAll(content);
    return pieces;
  }

  /** Encodes a tag and the varint after it, which is a value or a length. */
  private static ByteBuffer header(int number, int wireType, long varint) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (long value : new long[] {((long) number << 3) | wireType, varint}) {
      long rest = value;
      for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
        bytes.write((int) (rest & 0x7f) | 0x80);
      }
      bytes.write((int) rest);
    }
    return ByteBuffer.wrap(bytes.toByteArray());
  }

  private static ByteBuffer utf8(String text) {
    return StandardCharsets.UTF_8.encode(text);
  }
}
