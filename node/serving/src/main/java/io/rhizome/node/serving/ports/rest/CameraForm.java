// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import io.rhizome.node.base.text.FormScanner;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.text.Excerpt;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The form of a request in DeepStack's API. The first of two fields with one name counts.
 *
 * @param image the image, as a view of the body; null if the form has none
 * @param key the field {@code api_key}; empty if the form has none
 * @param mayBeOfFrigate true if it has no {@code min_confidence}, which Frigate never sends
 */
record CameraForm(
    @Nullable ByteBuffer image, String key, double minConfidence, boolean mayBeOfFrigate) {
  /** Recorders send three or four fields. */
  private static final int MAX_PARTS = 64;

  private static final int MAX_VALUE_BYTES = 1024;
  private static final double USUAL_CONFIDENCE = 0.4;
  private static final String KEY = "api_key";
  private static final String CONFIDENCE = "min_confidence";
  private static final Pattern NAME =
      Pattern.compile(
          "\r\ncontent-disposition:[^\r\n]*?; ?name=\"?([^\";\r\n]*)", Pattern.CASE_INSENSITIVE);

  static CameraForm read(String contentType, byte[] body) throws MalformedException {
    FormScanner form = new FormScanner(contentType, body, body.length, MAX_PARTS);
    Map<String, FormScanner.Part> fields = new HashMap<>();
    for (FormScanner.Part part = form.next(); part != null; part = form.next()) {
      fields.putIfAbsent(name(part), part);
    }
    FormScanner.Part image = fields.get("image");
    FormScanner.Part key = fields.get(KEY);
    FormScanner.Part confidence = fields.get(CONFIDENCE);
    return new CameraForm(
        image == null ? null : ByteBuffer.wrap(body, image.start(), image.length()),
        key == null ? "" : text(form, KEY, key),
        confidence == null ? USUAL_CONFIDENCE : number(text(form, CONFIDENCE, confidence)),
        confidence == null);
  }

  /** Returns the key in the first bytes of a form that still arrives; empty if there is none. */
  static String keyAtStart(String contentType, byte[] body, int length) {
    try {
      FormScanner form = new FormScanner(contentType, body, length, MAX_PARTS);
      for (FormScanner.Part part = form.next(); part != null; part = form.next()) {
        if (name(part).equals(KEY)) {
          return text(form, KEY, part);
        }
      }
      return "";
    } catch (MalformedException endsWithinAPart) {
      return "";
    }
  }

  private static String name(FormScanner.Part part) {
    Matcher name = NAME.matcher(part.head());
    return name.find() ? name.group(1) : "";
  }

  private static String text(FormScanner form, String name, FormScanner.Part part)
      throws MalformedException {
    return form.text(name, part, MAX_VALUE_BYTES).strip();
  }

  private static double number(String text) throws MalformedException {
    String error = CONFIDENCE + ": expected a number from 0 to 1, got " + Excerpt.of(text);
    try {
      double number = Double.parseDouble(text);
      if (number <= 1) {
        return number;
      }
    } catch (NumberFormatException e) {
      throw new MalformedException(error, e);
    }
    throw new MalformedException(error);
  }
}
