// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.importing;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Excerpt;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A message in protobuf's text format, read without its schema. Protobuf's own parser needs the
 * whole schema, and cannot list the fields that a reader has left unused.
 */
final class TextMessage {
  private static final int MAX_DEPTH = 32;
  private static final Pattern SPACE = Pattern.compile("(?:\\s++|#[^\\r\\n]*+)*+");
  private static final Pattern TOKEN =
      Pattern.compile(
          "[\\w.+-]++|\"(?:[^\"\\\\\\n]++|\\\\.)*+\"|'(?:[^'\\\\\\n]++|\\\\.)*+'|[{}<>\\[\\]:,;]");

  private final String file;

  /** The values of each field, which are texts or messages. */
  private final Map<String, List<Object>> fields = new LinkedHashMap<>();

  private final Set<String> used = new HashSet<>();

  private TextMessage(String file) {
    this.file = file;
  }

  /** Parses a file's text. Throws {@link ConfigException} with the line of a fault. */
  static TextMessage parse(String file, String text) {
    return new Parser(file, text).readMessage("", 0);
  }

  boolean has(String field) {
    return fields.containsKey(field);
  }

  /** Returns the last value of a field, without quotes. */
  String text(String field, String otherwise) {
    List<String> values = values(field, String.class, "a value");
    return values.isEmpty() ? otherwise : values.get(values.size() - 1);
  }

  /** Returns the last value of a field that names a file; empty if there is none. */
  String fileName(String field) {
    String name = text(field, "");
    try {
      return Path.of(name).toString();
    } catch (InvalidPathException e) {
      throw new ConfigException(
          "%s: '%s' must be a file's name, not %s".formatted(file, field, Excerpt.of(name)), e);
    }
  }

  boolean flag(String field) {
    return text(field, "").matches("true|True|t|1");
  }

  long number(String field, long otherwise) {
    List<Long> values = numbers(field);
    return values.isEmpty() ? otherwise : values.get(values.size() - 1);
  }

  List<Long> numbers(String field) {
    List<Long> numbers = new ArrayList<>();
    for (String value : values(field, String.class, "a whole number")) {
      if (!value.matches("-?\\d{1,18}")) {
        throw new ConfigException(
            "%s: '%s' must be a whole number, not %s".formatted(file, field, Excerpt.of(value)));
      }
      numbers.add(Long.parseLong(value));
    }
    return numbers;
  }

  List<TextMessage> messages(String field) {
    return values(field, TextMessage.class, "a message in braces");
  }

  /** Returns the first message of a field, or an empty one. */
  TextMessage message(String field) {
    return messages(field).stream().findFirst().orElseGet(() -> new TextMessage(file));
  }

  private <T> List<T> values(String field, Class<T> type, String expected) {
    used.add(field);
    List<Object> values = fields.getOrDefault(field, List.of());
    if (!values.stream().allMatch(type::isInstance)) {
      throw new ConfigException("%s: '%s' must be %s".formatted(file, field, expected));
    }
    return values.stream().map(type::cast).toList();
  }

  /** Returns the fields that nobody has read, such as {@code input.format}. */
  List<String> unusedFields() {
    Set<String> unused = new LinkedHashSet<>();
    fields.forEach((field, values) -> {
      if (!used.contains(field)) {
        unused.add(field);
        return;
      }
      for (Object value : values) {
        if (value instanceof TextMessage inner) {
          inner.unusedFields().forEach(name -> unused.add(field + "." + name));
        }
      }
    });
    return List.copyOf(unused);
  }

  private static final class Parser {
    private final String file;
    private final String text;
    private int start;
    private int end;

    /** The current token; empty at the end of the text. */
    private String token = "";

    Parser(String file, String text) {
      this.file = file;
      this.text = text;
      advance();
    }

    TextMessage readMessage(String closing, int depth) {
      if (depth > MAX_DEPTH) {
        throw unexpected("at most " + MAX_DEPTH + " levels of braces");
      }
      TextMessage message = new TextMessage(file);
      while (!skip(closing)) {
        if (!token.matches("[A-Za-z_]\\w*")) {
          throw unexpected(closing.isEmpty() ? "a field" : "a field or '" + closing + "'");
        }
        List<Object> values = message.fields.computeIfAbsent(advance(), name -> new ArrayList<>());
        skip(":");
        if (skip("[")) {
          while (!skip("]")) {
            values.add(readValue(depth));
            if (!skip(",") && !token.equals("]")) {
              throw unexpected("',' or ']'");
            }
          }
        } else {
          values.add(readValue(depth));
        }
        if (!skip(",")) {
          skip(";");
        }
      }
      return message;
    }

    private Object readValue(int depth) {
      if (token.equals("{") || token.equals("<")) {
        return readMessage(advance().equals("{") ? "}" : ">", depth + 1);
      }
      if (token.matches("[\\w.+-]+")) {
        return advance();
      }
      if (!isString()) {
        throw unexpected("a value");
      }
      ByteString joined = ByteString.EMPTY;
      while (isString()) {
        try {
          joined = joined.concat(TextFormat.unescapeBytes(token.substring(1, token.length() - 1)));
        } catch (TextFormat.InvalidEscapeSequenceException e) {
          throw unexpected("a text with valid escapes");
        }
        advance();
      }
      return joined.toStringUtf8();
    }

    private boolean isString() {
      return token.startsWith("\"") || token.startsWith("'");
    }

    private boolean skip(String wanted) {
      boolean found = token.equals(wanted);
      if (found) {
        advance();
      }
      return found;
    }

    /** Moves to the next token, and returns the one before. */
    private String advance() {
      String before = token;
      Matcher space = SPACE.matcher(text).region(end, text.length());
      start = space.lookingAt() ? space.end() : end;
      Matcher next = TOKEN.matcher(text).region(start, text.length());
      boolean found = next.lookingAt();
      end = found ? next.end() : Math.min(start + 1, text.length());
      token = text.substring(start, end);
      if (!found && !token.isEmpty()) {
        throw unexpected("a name, a number or a closed text");
      }
      return before;
    }

    private ConfigException unexpected(String expected) {
      long line = 1 + text.chars().limit(start).filter(character -> character == '\n').count();
      return new ConfigException(
          "%s:%d: expected %s, found %s"
              .formatted(file, line, expected, token.isEmpty() ? "the end" : Excerpt.of(token)));
    }
  }
}
