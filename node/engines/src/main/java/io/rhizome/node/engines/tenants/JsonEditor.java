// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.engine.JsonRequestBody;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Walks once through a JSON object, and replaces values or removes members on the way. All other
 * bytes stay as they are. It builds no tree, and does not decode the strings that it passes.
 */
public final class JsonEditor implements AutoCloseable {
  /** Limits only the strings that are read or removed, such as ids. */
  private static final int MAX_STRING_LENGTH = 64 << 10;

  /** Edits add little, so this room usually saves a second copy of a large body. */
  private static final int SPARE_BYTES = 4 << 10;

  private static final JsonFactory JSON =
      JsonFactory.builder()
          // Interning the million names that fit into a body takes many seconds.
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS) // Triton reads NaN in tensors.
          .streamReadConstraints(
              JsonRequestBody.JSON
                  .streamReadConstraints()
                  .rebuild()
                  .maxStringLength(MAX_STRING_LENGTH)
                  .build())
          .build();

  private final byte[] bytes;
  private final JsonParser parser;
  private @Nullable ByteArrayOutputStream edited;
  private int copied;

  /** Receives a member while the editor stands at its value. */
  public interface MemberVisitor {
    /** The name is in lower case, because some engines ignore the case of names. */
    void visit(String name) throws IOException, MalformedException;
  }

  /** Runs while the editor stands at a value. */
  interface ValueVisitor {
    void visit() throws IOException, MalformedException;
  }

  /** Starts at the object in the first {@code length} bytes. Binary data may follow them. */
  public JsonEditor(byte[] bytes, int length) throws IOException, MalformedException {
    this.bytes = bytes;
    this.parser = JSON.createParser(bytes, 0, length);
    if (parser.nextToken() != JsonToken.START_OBJECT || start() < 0) {
      throw new MalformedException("the body must be a JSON object in UTF-8");
    }
  }

  /** The first token of the current value. */
  JsonToken token() {
    return parser.currentToken();
  }

  /** The text of the current string or number. */
  String text() throws IOException {
    return parser.getText();
  }

  /** Visits the members of the current value, if it is an object. */
  void forEachMember(MemberVisitor visitor) throws IOException, MalformedException {
    forEachMember(name -> false, visitor, "");
  }

  /**
   * Removes some members of the current value and visits the others, if it is an object.
   *
   * @param added the JSON text of members to add at the end; may be empty
   */
  public void forEachMember(Predicate<String> removed, MemberVisitor visitor, String added)
      throws IOException, MalformedException {
    if (token() != JsonToken.START_OBJECT) {
      return;
    }
    boolean anyKept = false;
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      // Both conversions together also fold letters such as the long s, as Go's parser does.
      String name = parser.currentName().toUpperCase(Locale.ROOT).toLowerCase(Locale.ROOT);
      int nameStart = start();
      int memberStart = withComma(nameStart);
      parser.nextToken();
      if (removed.test(name)) {
        splice(memberStart, skipValue(), "");
        continue;
      }
      if (!anyKept && memberStart < nameStart) {
        splice(memberStart, nameStart, "");
      }
      anyKept = true;
      visitor.visit(name);
      parser.skipChildren();
    }
    if (!added.isEmpty()) {
      splice(start(), start(), anyKept ? "," + added : added);
    }
  }

  /** Visits the elements of the current value if it is an array, and else the value itself. */
  void forEachElement(ValueVisitor visitor) throws IOException, MalformedException {
    if (token() != JsonToken.START_ARRAY) {
      visitor.visit();
      return;
    }
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      visitor.visit();
      parser.skipChildren();
    }
  }

  /** Replaces the current value by this JSON text. */
  void replace(String json) throws IOException {
    int start = start();
    splice(start, skipValue(), json);
  }

  /** Returns the bytes after the walk; the original array if nothing changed. */
  public byte[] result() {
    if (edited == null) {
      return bytes;
    }
    edited.write(bytes, copied, bytes.length - copied);
    return edited.toByteArray();
  }

  /** Returns the offset of the comma before a member, or that of its name if it is the first. */
  private int withComma(int nameStart) {
    int before = nameStart - 1;
    while (bytes[before] != ',' && bytes[before] != '{') {
      before--;
    }
    return bytes[before] == ',' ? before : nameStart;
  }

  private int start() {
    return (int) parser.currentTokenLocation().getByteOffset();
  }

  /** Moves to the end of the current value and returns its offset. */
  private int skipValue() throws IOException {
    parser.skipChildren();
    parser.finishToken();
    return (int) parser.currentLocation().getByteOffset();
  }

  private void splice(int start, int end, String text) {
    if (edited == null) {
      edited = new ByteArrayOutputStream(bytes.length + SPARE_BYTES);
    }
    edited.write(bytes, copied, start - copied);
    edited.writeBytes(text.getBytes(StandardCharsets.UTF_8));
    copied = end;
  }

  @Override
  public void close() throws IOException {
    parser.close();
  }
}
