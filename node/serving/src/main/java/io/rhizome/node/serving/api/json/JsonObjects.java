// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.HashSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Parsing helpers for the protocol's JSON objects. */
final class JsonObjects {
  private static final int MAX_FIELDS = 256;

  /** Whole numbers of more digits fit no datatype. */
  private static final int MAX_DIGITS = 20;

  private JsonObjects() {}

  /** Reads a field's value and leaves the parser on the value's last token. */
  interface Field {
    void read(String name) throws IOException, MalformedException, RefusedException;
  }

  /** Reads an object's fields; one that is null counts as absent. */
  static void fields(String where, JsonParser json, Field field)
      throws IOException, MalformedException, RefusedException {
    if (json.currentToken() != JsonToken.START_OBJECT) {
      throw new MalformedException(where + " must be an object");
    }
    Set<String> names = new HashSet<>();
    while (json.nextToken() != JsonToken.END_OBJECT) {
      String name = json.currentName();
      if (!names.add(name)) {
        throw new MalformedException(where + " has the field " + Excerpt.of(name) + " twice");
      }
      if (names.size() > MAX_FIELDS) {
        throw new MalformedException(where + " has more than " + MAX_FIELDS + " fields");
      }
      if (json.nextToken() != JsonToken.VALUE_NULL) {
        field.read(name);
      }
    }
  }

  static String text(String where, JsonParser json) throws IOException, MalformedException {
    if (json.currentToken() != JsonToken.VALUE_STRING) {
      throw new MalformedException(where + " must be a string");
    }
    return json.getText();
  }

  /** Returns the current token as an integer, accepting 1.0 and 1e3; null for other values. */
  static @Nullable BigInteger whole(JsonParser json) throws IOException {
    if (!json.currentToken().isNumeric()) {
      return null;
    }
    try {
      BigDecimal number = new BigDecimal(json.getText());
      // Limit the digits: a short text such as 1e999999999 would exhaust the heap.
      long digits = (long) number.precision() - number.scale();
      if (number.signum() == 0) {
        return BigInteger.ZERO;
      }
      return digits > 0 && digits <= MAX_DIGITS ? number.toBigIntegerExact() : null;
    } catch (ArithmeticException | NumberFormatException e) {
      return null;
    }
  }

  /** A {@code parameters} object: booleans, numbers and strings. */
  static SortedMap<String, InferParameter> parameters(String where, JsonParser json)
      throws IOException, MalformedException, RefusedException {
    SortedMap<String, InferParameter> parameters = new TreeMap<>();
    fields(where, json, name -> parameters.put(name, parameter(where + "." + name, json)));
    return parameters;
  }

  private static InferParameter parameter(String where, JsonParser json)
      throws IOException, MalformedException {
    InferParameter.Builder parameter = InferParameter.newBuilder();
    switch (json.currentToken()) {
      case VALUE_TRUE -> parameter.setBoolParam(true);
      case VALUE_FALSE -> parameter.setBoolParam(false);
      case VALUE_STRING -> parameter.setStringParam(json.getText());
      case VALUE_NUMBER_FLOAT -> parameter.setDoubleParam(json.getDoubleValue());
      case VALUE_NUMBER_INT -> {
        if (json.getNumberType() == JsonParser.NumberType.BIG_INTEGER) {
          throw new MalformedException(where + " must fit 64 bits");
        }
        parameter.setInt64Param(json.getLongValue());
      }
      default -> throw new MalformedException(where + " must be a boolean, a number or a string");
    }
    return parameter.build();
  }

  static boolean bool(String where, InferParameter parameter) throws MalformedException {
    if (!parameter.hasBoolParam()) {
      throw new MalformedException(where + " must be true or false");
    }
    return parameter.getBoolParam();
  }

  static long whole(String where, InferParameter parameter) throws MalformedException {
    double real = parameter.getDoubleParam();
    long value = parameter.hasInt64Param() ? parameter.getInt64Param() : -1;
    if (parameter.hasDoubleParam() && real == Math.rint(real)) {
      value = (long) real;
    }
    if (value < 0) {
      throw new MalformedException(where + " must be a whole number from 0");
    }
    return value;
  }
}
