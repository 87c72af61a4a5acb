// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import io.rhizome.node.protocol.MalformedException;
import java.util.regex.Pattern;

/** Describes JSON syntax errors without the parser's option and class names. */
final class JsonErrors {
  private static final Pattern INTERNALS =
      Pattern.compile(
          ": enable `.*| \\((not recognized|for |start marker).*"
              + "|: (was expecting|expected a valid value) \\(JSON.*|, from `[^`]*`",
          Pattern.DOTALL);

  private JsonErrors() {}

  static MalformedException of(JsonProcessingException e) {
    JsonLocation at = e.getLocation();
    String place =
        at == null ? "" : " at line %d, column %d".formatted(at.getLineNr(), at.getColumnNr());
    return new MalformedException("the request's JSON " + problem(e, place), e);
  }

  private static String problem(JsonProcessingException e, String place) {
    String message = String.valueOf(e.getOriginalMessage());
    if (message.startsWith("Unexpected end-of-input")) {
      return "ends early" + place + "; in a job each request is one line, as jq -c writes it";
    }
    if (message.startsWith("Invalid UTF-8")) {
      return "is not text in UTF-8" + place + ": save it in that encoding";
    }
    return "is malformed" + place + ": " + INTERNALS.matcher(message).replaceFirst("");
  }
}
