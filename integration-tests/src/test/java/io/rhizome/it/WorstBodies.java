// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import javax.imageio.ImageIO;

/** Builds the HTTP bodies that cost a parser the most for their size. All texts are ASCII. */
final class WorstBodies {
  static final Map<String, String> JSON = Map.of("content-type", "application/json");
  static final Map<String, String> FORM = Map.of("content-type", "multipart/form-data; boundary=b");

  /** More than the node's heap, and more than its direct memory. */
  private static final int BOMB_MEBIBYTES = 320;

  private static final String HOLE = "@hole@";
  private static final Map<String, byte[]> BOMBS = new ConcurrentHashMap<>();

  /** JSON values of at most the given length. */
  private static final List<Map.Entry<String, IntFunction<String>>> VALUES =
      List.of(
          Map.entry("longest string", room -> repeat("\"", "a ", "\"", room)),
          Map.entry("longest number", room -> repeat("", "1", "", room)),
          Map.entry("longest key", room -> repeat("{\"", "a", "\":0}", room)),
          Map.entry("most objects", room -> repeat("[", "{},", "{}]", room)),
          Map.entry("most numbers", room -> repeat("[", "0,", "0]", room)),
          Map.entry("most strings", room -> repeat("[", "\"a\",", "\"a\"]", room)),
          Map.entry("most keys", room -> numbered("{", "\"", "\":0,", "\"\":0}", room)),
          Map.entry("deepest", room -> "[".repeat(room / 2) + "]".repeat(room / 2)));

  /** A body that is built on demand for a size limit. */
  record Body(String name, Map<String, String> headers, IntFunction<byte[]> bytes) {
    static Body text(String name, Map<String, String> headers, IntFunction<String> text) {
      return new Body(name, headers, size -> text.apply(size).getBytes(ISO_8859_1));
    }
  }

  private WorstBodies() {}

  /** Bodies for any route, even one that reads none. */
  static List<Body> any() {
    return List.of(
        new Body("largest", JSON, byte[]::new),
        new Body("too large", JSON, size -> new byte[size + 1]),
        new Body("gzip bomb", with(JSON, "content-encoding", "gzip"), size -> bomb("gzip")),
        new Body(
            "deflate bomb", with(JSON, "content-encoding", "deflate"), size -> bomb("deflate")));
  }

  /**
   * Variants of a valid JSON body.
   *
   * @param pointers the values to replace, one at a time; may name fields that the body lacks
   */
  static List<Body> json(String valid, String... pointers) {
    List<Body> bodies = new ArrayList<>();
    for (String pointer : pointers) {
      String[] around = withHole(valid, JsonPointer.compile(pointer)).split('"' + HOLE + '"', -1);
      for (var value : VALUES) {
        bodies.add(
            Body.text(
                value.getKey() + " at " + pointer,
                JSON,
                size ->
                    around[0]
                        + value.getValue().apply(size - around[0].length() - around[1].length())
                        + around[1]));
      }
    }
    bodies.add(
        Body.text(
            "most fields", JSON, size -> numbered("{", "\"", "\":0,", valid.substring(1), size)));
    return bodies;
  }

  private static String withHole(String json, JsonPointer pointer) {
    JsonNode root = new GuardedNode.Answer(200, json).json();
    JsonNode parent = root.at(pointer.head());
    if (parent instanceof ArrayNode array) {
      array.set(pointer.last().getMatchingIndex(), HOLE);
    } else {
      ((ObjectNode) parent).put(pointer.last().getMatchingProperty(), HOLE);
    }
    return root.toString();
  }

  /** A JSON body whose field {@code yaml} has the worst YAML. */
  static List<Body> yaml() {
    String head = "{\"yaml\":\"kind: Tenant\\nname: a\\nspec:\\n  ";
    String keys = ("{" + "a".repeat(1_000) + ": ").repeat(12);
    String document = "\\n---\\nkind: Tenant\\nspec: {}\\nname: a";
    return List.of(
        Body.text("most elements", JSON, size -> repeat(head + "models: [", "0,", "]\"}", size)),
        Body.text("most documents", JSON, size -> numbered(head + "{}", document, "", "\"}", size)),
        Body.text("deepest YAML", JSON, size -> repeat(head + "models: ", "[", "\"}", size)),
        Body.text(
            "most elements below the longest key",
            JSON,
            size -> repeat(head + "? " + "a".repeat(size / 2) + "\\n  : [", "0,", "]\"}", size)),
        Body.text(
            "most elements below the deepest keys",
            JSON,
            size -> repeat(head + "a: " + keys + "[", "0,", "]" + "}".repeat(12) + "\"}", size)),
        Body.text(
            "most aliases",
            JSON,
            size -> repeat(head + "models: [&a " + "a".repeat(size / 2), ",*a", "]\"}", size)));
  }

  /** Multipart forms that begin with the given parts, and have a file in the field {@code file}. */
  static List<Body> forms(String first, String file) {
    String begin = first + "--b\r\nContent-Disposition: form-data; name=\"";
    String end = "\r\n--b--\r\n";
    String last = "\r\n" + part(file, "[]") + "--b--\r\n";
    return List.of(
        Body.text(
            "largest file", FORM, size -> repeat(begin + file + "\"\r\n\r\n", "a", end, size)),
        Body.text(
            "most parts", FORM, size -> repeat(first, part("a", ""), last.substring(2), size)),
        Body.text("longest name", FORM, size -> repeat(begin, "a", "\"\r\n\r\n" + last, size)),
        Body.text(
            "most headers",
            FORM,
            size -> repeat(begin + "a\"\r\n", "a: b\r\n", "\r\n" + last, size)),
        Body.text(
            "longest key", FORM, size -> repeat(begin + "api_key\"\r\n\r\n", "a", last, size)),
        Body.text(
            "most near boundaries",
            FORM,
            size -> repeat(begin + file + "\"\r\n\r\n", "\r\n--", end, size)),
        Body.text(
            "most pixels",
            FORM,
            size -> first + part(file, new String(largestImage(), ISO_8859_1)) + "--b--\r\n"));
  }

  /** Returns a part of a form with the boundary of {@link #FORM}. */
  static String part(String name, String value) {
    return "--b\r\nContent-Disposition: form-data; name=\"%s\"\r\n\r\n%s\r\n"
        .formatted(name, value);
  }

  /** Returns a black PNG with nearly as many pixels as a node decodes. */
  static byte[] largestImage() {
    ByteArrayOutputStream png = new ByteArrayOutputStream();
    try {
      ImageIO.write(new BufferedImage(3_700, 3_700, BufferedImage.TYPE_3BYTE_BGR), "png", png);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return png.toByteArray();
  }

  /** Returns {@value #BOMB_MEBIBYTES} MiB of spaces, compressed with gzip or deflate. */
  static byte[] bomb(String encoding) {
    return BOMBS.computeIfAbsent(encoding, WorstBodies::compressSpaces);
  }

  private static byte[] compressSpaces(String encoding) {
    byte[] spaces = new byte[1 << 20];
    Arrays.fill(spaces, (byte) ' ');
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out =
        encoding.equals("gzip") ? new GZIPOutputStream(packed) : new DeflaterOutputStream(packed)) {
      for (int i = 0; i < BOMB_MEBIBYTES; i++) {
        out.write(spaces);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return packed.toByteArray();
  }

  /** Repeats {@code unit} between head and tail as often as fits into {@code size}. */
  static String repeat(String head, String unit, String tail, int size) {
    return head + unit.repeat((size - head.length() - tail.length()) / unit.length()) + tail;
  }

  /** Like {@link #repeat}, but each unit has another number between its two halves. */
  private static String numbered(String head, String before, String after, String tail, int size) {
    StringBuilder text = new StringBuilder(size).append(head);
    int last = size - tail.length() - before.length() - after.length() - Integer.BYTES * 2;
    for (int i = 0; text.length() < last; i++) {
      text.append(before).append(i).append(after);
    }
    return text.append(tail).toString();
  }

  static Map<String, String> with(Map<String, String> headers, String name, String value) {
    return with(headers, Map.of(name, value));
  }

  static Map<String, String> with(Map<String, String> headers, Map<String, String> more) {
    Map<String, String> all = new HashMap<>(headers);
    all.putAll(more);
    return all;
  }
}
