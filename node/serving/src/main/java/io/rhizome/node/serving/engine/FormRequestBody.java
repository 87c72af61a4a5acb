// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import io.rhizome.node.base.text.FormScanner;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.text.Excerpt;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A {@code multipart/form-data} body (RFC 7578), as for audio transcriptions and image edits.
 * Armeria's {@code Multipart} gives no byte offsets, which are needed to replace the model's name
 * and leave all other bytes as they are.
 *
 * <p>A form that an engine could read differently is refused, because policy is checked for the
 * model that the node reads.
 */
public final class FormRequestBody implements RequestBody {

  private static final int MAX_VALUE_BYTES = 1024;
  private static final int MAX_PARTS = 1000;
  private static final Pattern DISPOSITION =
      Pattern.compile(
          "\r\ncontent-disposition: *form-data; *name=(\"?)([\\w.\\[\\]-]+)\\1"
              + "(; *filename\\*?=(\"[^\"\r\n]*\"|[^;\"\r\n]*)){0,2}\r\n(?![ \t])",
          Pattern.CASE_INSENSITIVE);

  private final byte[] bytes;
  private @Nullable Value model;
  private boolean stream;

  /** The value of a field and its offsets; {@code end} is exclusive. */
  private record Value(String text, int start, int end) {}

  private FormRequestBody(byte[] bytes) {
    this.bytes = bytes;
  }

  public static boolean isForm(String contentType) {
    return contentType.toLowerCase(Locale.ROOT).startsWith("multipart/form-data");
  }

  static FormRequestBody read(String contentType, byte[] bytes) throws MalformedException {
    FormRequestBody form = new FormRequestBody(bytes);
    FormScanner scanner = new FormScanner(contentType, bytes, bytes.length, MAX_PARTS);
    if (scanner.preambleBytes() > 0) {
      // An engine that ignores the content type would read a preamble as the JSON request.
      throw new MalformedException(
          "the form must begin with its boundary; remove what precedes it");
    }
    for (FormScanner.Part part = scanner.next(); part != null; part = scanner.next()) {
      form.readPart(scanner, part);
    }
    if (scanner.epilogueBytes() > "\r\n\r\n".length()) {
      throw new MalformedException("the form has data after its closing boundary; remove it");
    }
    return form;
  }

  private void readPart(FormScanner scanner, FormScanner.Part part) throws MalformedException {
    String name = fieldName(part.head());
    if (name.equalsIgnoreCase("model")) {
      if (model != null) {
        throw new MalformedException("field 'model' must be given once");
      }
      model = new Value(scanner.text(name, part, MAX_VALUE_BYTES), part.start(), part.end());
    } else if (name.equals("stream")) {
      stream = scanner.text(name, part, MAX_VALUE_BYTES).equals("true");
    }
  }

  /** Returns the name in the head of a part. */
  public static String fieldName(String head) throws MalformedException {
    Matcher disposition = DISPOSITION.matcher(head);
    String lower = head.toLowerCase(Locale.ROOT);
    if (!disposition.find()
        || lower.indexOf("\ncontent-disposition") != lower.lastIndexOf("\ncontent-disposition")) {
      throw new MalformedException(
          "each part of the form needs one Content-Disposition with a plain name, not "
              + Excerpt.of(head.strip()));
    }
    return disposition.group(2);
  }

  @Override
  public Optional<String> model() {
    return Optional.ofNullable(model).map(Value::text);
  }

  @Override
  public boolean isStreamed(boolean byDefault) {
    return stream || byDefault;
  }

  @Override
  public byte[] withModel(String name) {
    if (model == null) {
      throw new IllegalStateException("the form names no model to replace");
    }
    byte[] value = name.getBytes(StandardCharsets.UTF_8);
    int rest = bytes.length - model.end();
    return ByteBuffer.allocate(model.start() + value.length + rest)
        .put(bytes, 0, model.start())
        .put(value)
        .put(bytes, model.end(), rest)
        .array();
  }
}
