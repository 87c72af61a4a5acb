// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.SmallFloat;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.store.Datatype;
import io.rhizome.text.Excerpt;
import io.rhizome.text.Surrogates;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Turns a tensor's elements in JSON into the raw little-endian form, one by one as they come. */
final class RawTensor {
  static final String BASE64_FIELD = "b64";

  private static final int FIRST_BYTES = 256;

  /** The non-finite numbers, as in responses. MLServer's clients send null for a missing one. */
  private static final Map<String, Double> NOT_FINITE =
      Map.of(
          "NaN", Double.NaN,
          "null", Double.NaN,
          "Infinity", Double.POSITIVE_INFINITY,
          "-Infinity", Double.NEGATIVE_INFINITY);

  private final String where;
  private final Datatype datatype;
  private final int maxBytes;
  private final InFlightBytes.Hold hold;
  private ByteBuffer raw = ByteBuffer.allocate(0).order(ByteOrder.LITTLE_ENDIAN);
  private final ListShape lists = new ListShape();
  private long elements;
  private boolean takesBase64;
  private boolean takesBooleans;
  private boolean takesNullText;

  /**
   * Creates an empty tensor.
   *
   * @param where the field path for error messages
   * @param maxBytes the maximum raw size
   * @param hold accounts for the memory
   */
  RawTensor(String where, Datatype datatype, int maxBytes, InFlightBytes.Hold hold) {
    this.where = where;
    this.datatype = datatype;
    this.maxBytes = maxBytes;
    this.hold = hold;
  }

  /** Returns the raw data. Nothing may be added afterwards. */
  ByteString bytes() {
    return UnsafeByteOperations.unsafeWrap(raw.flip());
  }

  /** Adds the flat or nested list at the current token and leaves the parser on its end. */
  void add(JsonParser json) throws IOException, MalformedException, RefusedException {
    if (json.currentToken() != JsonToken.START_ARRAY) {
      throw new MalformedException(where + " must be a list, nested or flat");
    }
    addValue(json);
  }

  /**
   * Begins a list of rows, which {@link #addValue} adds one by one. A byte string may then be
   * Base64.
   */
  void beginRows() {
    takesBase64 = lists.begin();
  }

  /** Takes the cells of a table: true and false as numbers, and possibly null as the empty text. */
  void takeCells(boolean nullText) {
    takesBooleans = true;
    takesNullText = nullText;
  }

  /** Adds a row of FP64. */
  void addRow(double[] row) throws MalformedException, RefusedException {
    boolean regular = lists.begin();
    for (double value : row) {
      regular &= lists.element();
      reserve(Double.BYTES).putDouble(value);
      elements++;
    }
    if (!lists.end() || !regular) {
      throw new MalformedException(
          "%s has rows that differ in length, at element %d".formatted(where, elements));
    }
  }

  /** Ends the list of rows, and returns the lengths of all nested lists. */
  List<Long> endRows() {
    var _ = lists.end();
    return lists.lengths();
  }

  /** Adds the element or list at the current token and leaves the parser on its end. */
  void addValue(JsonParser json) throws IOException, MalformedException, RefusedException {
    int depth = 0;
    for (JsonToken token = json.currentToken(); ; token = json.nextToken()) {
      boolean regular;
      if (token == JsonToken.START_ARRAY) {
        depth++;
        regular = lists.begin();
      } else if (token == JsonToken.END_ARRAY) {
        depth--;
        regular = lists.end();
      } else {
        regular = lists.element();
        addElement(json, token);
        elements++;
      }
      if (!regular) {
        throw new MalformedException(
            "%s has nested lists that differ in length or depth, at element %d"
                .formatted(where, elements));
      }
      if (depth == 0) {
        return;
      }
    }
  }

  /** Checks that the element count and nesting match a shape. */
  void requireShape(List<Long> shape) throws MalformedException {
    long wanted = 1;
    for (long d : shape) {
      wanted = d == 0 || wanted > Long.MAX_VALUE / d ? Long.MAX_VALUE : wanted * d;
    }
    if (shape.contains(0L)) {
      wanted = 0;
    }
    if (elements != wanted) {
      throw new MalformedException(
          "%s has %d elements, but the shape %s needs %d"
              .formatted(where, elements, shape, wanted));
    }
    if (!lists.fits(shape)) {
      throw new MalformedException(
          "%s has nested lists of the shape %s, but the shape is %s"
              .formatted(where, lists.lengths(), shape));
    }
  }

  private void addElement(JsonParser json, JsonToken token)
      throws IOException, MalformedException, RefusedException {
    switch (datatype) {
      case BOOL -> reserve(1).put((byte) (bool(json, token) ? 1 : 0));
      case INT8 -> reserve(1).put((byte) whole(json, token, Byte.MIN_VALUE, Byte.MAX_VALUE));
      case INT16 ->
          reserve(2).putShort((short) whole(json, token, Short.MIN_VALUE, Short.MAX_VALUE));
      case INT32 ->
          reserve(4).putInt((int) whole(json, token, Integer.MIN_VALUE, Integer.MAX_VALUE));
      case INT64 -> reserve(8).putLong(whole(json, token, Long.MIN_VALUE, Long.MAX_VALUE));
      case UINT8 -> reserve(1).put((byte) whole(json, token, 0, 0xff));
      case UINT16 -> reserve(2).putShort((short) whole(json, token, 0, 0xffff));
      case UINT32 -> reserve(4).putInt((int) whole(json, token, 0, 0xffff_ffffL));
      case UINT64 -> reserve(8).putLong(unsigned(json));
      case FP16 -> reserve(2).putShort(real16(json, token, SmallFloat.FP16));
      case BF16 -> reserve(2).putShort(real16(json, token, SmallFloat.BF16));
      case FP32 -> reserve(4).putFloat(real32(json, token));
      case FP64 -> reserve(8).putDouble(real64(json, token));
      case BYTES -> {
        if (takesBase64 && (token == JsonToken.START_OBJECT || token == JsonToken.FIELD_NAME)) {
          addBase64(json);
          return;
        }
        if (takesNullText && token == JsonToken.VALUE_NULL) {
          reserve(Integer.BYTES).putInt(0);
          return;
        }
        if (token != JsonToken.VALUE_STRING) {
          throw wrong(json, "a string");
        }
        String text = json.getText();
        if (Surrogates.hasUnpaired(text)) {
          throw wrong(json, "a text of whole characters (a \\u escape lacks its second half)");
        }
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        reserve(Integer.BYTES + utf8.length).putInt(utf8.length).put(utf8);
      }
    }
  }

  /** Adds {@code {"b64": "..."}}, from its start or from the name of its field. */
  private void addBase64(JsonParser json) throws IOException, MalformedException, RefusedException {
    String field =
        json.currentToken() == JsonToken.FIELD_NAME ? json.currentName() : json.nextFieldName();
    if (!BASE64_FIELD.equals(field) || json.nextToken() != JsonToken.VALUE_STRING) {
      throw wrong(json, "a string, or {\"b64\": \"...\"}");
    }
    byte[] bytes = json.getBinaryValue();
    reserve(Integer.BYTES + bytes.length).putInt(bytes.length).put(bytes);
    if (json.nextToken() != JsonToken.END_OBJECT) {
      throw wrong(json, "an object with only the field b64");
    }
  }

  private ByteBuffer reserve(int more) throws RefusedException {
    if (raw.remaining() < more) {
      long wanted = (long) raw.position() + more;
      if (wanted > maxBytes) {
        throw RefusedException.tooLarge(
            "%s has more than %d bytes (request.maxBytes)".formatted(where, maxBytes));
      }
      long doubled = Math.max(FIRST_BYTES, 2L * raw.capacity());
      int grown = (int) Math.min(maxBytes, Math.max(wanted, doubled));
      int before = raw.capacity();
      RefusedException.reserveOrThrow(hold, grown);
      raw = ByteBuffer.allocate(grown).order(ByteOrder.LITTLE_ENDIAN).put(raw.flip());
      hold.shrink(before);
    }
    return raw;
  }

  private boolean bool(JsonParser json, JsonToken token) throws IOException, MalformedException {
    if (token != JsonToken.VALUE_TRUE && token != JsonToken.VALUE_FALSE) {
      throw wrong(json, "true or false");
    }
    return token == JsonToken.VALUE_TRUE;
  }

  private long whole(JsonParser json, JsonToken token, long least, long most)
      throws IOException, MalformedException {
    long value = 0;
    boolean taken = true;
    if (token == JsonToken.VALUE_NUMBER_INT
        && json.getNumberType() != JsonParser.NumberType.BIG_INTEGER) {
      value = json.getLongValue();
    } else {
      BigInteger written = JsonObjects.whole(json);
      taken = written != null && written.bitLength() < Long.SIZE;
      value = written == null ? 0 : written.longValue();
    }
    if (!taken || value < least || value > most) {
      throw wrong(json, "a whole number from " + least + " to " + most);
    }
    return value;
  }

  private long unsigned(JsonParser json) throws IOException, MalformedException {
    BigInteger value = JsonObjects.whole(json);
    if (value != null && value.signum() >= 0 && value.bitLength() <= Long.SIZE) {
      return value.longValue();
    }
    throw wrong(json, "a whole number from 0 to 18446744073709551615");
  }

  private short real16(JsonParser json, JsonToken token, SmallFloat format)
      throws IOException, MalformedException {
    double value = token.isNumeric() ? json.getDoubleValue() : Double.NaN;
    short nearest = format.encode(value);
    return Double.isFinite(format.decode(nearest))
        ? nearest
        : format.encode(notFinite(json, format.largest()));
  }

  private float real32(JsonParser json, JsonToken token) throws IOException, MalformedException {
    float value = token.isNumeric() ? json.getFloatValue() : Float.NaN;
    return Float.isFinite(value) ? value : (float) notFinite(json, Float.MAX_VALUE);
  }

  double real64(JsonParser json, JsonToken token) throws IOException, MalformedException {
    if (takesBooleans && token.isBoolean()) {
      return token == JsonToken.VALUE_TRUE ? 1 : 0;
    }
    double value = token.isNumeric() ? json.getDoubleValue() : Double.NaN;
    return Double.isFinite(value) ? value : notFinite(json, Double.MAX_VALUE);
  }

  /** Parses a literal NaN or infinity; rejects non-numbers and numbers out of range. */
  private double notFinite(JsonParser json, Number largest) throws IOException, MalformedException {
    Double value = NOT_FINITE.get(json.getText());
    if (value == null) {
      throw wrong(
          json, "a number from -%s to %s, NaN, Infinity or -Infinity".formatted(largest, largest));
    }
    return value;
  }

  private MalformedException wrong(JsonParser json, String expected) throws IOException {
    String found = json.currentToken() == JsonToken.START_OBJECT ? "an object" : json.getText();
    return new MalformedException(
        "%s[%d] must be %s to be %s, not %s"
            .formatted(where, elements, expected, datatype, Excerpt.of(found)));
  }
}
