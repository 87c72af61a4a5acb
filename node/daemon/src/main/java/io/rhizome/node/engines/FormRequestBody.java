// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.linecorp.armeria.common.MediaType;
import io.netty.buffer.Unpooled;
import io.netty.buffer.search.AbstractSearchProcessorFactory;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.text.Excerpt;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A {@code multipart/form-data} body (RFC 7578), as for audio transcriptions and image edits.
 * Multipart libraries give no byte offsets, which an edit in place needs.
 *
 * <p>A form that an engine could read differently is refused, because policy is checked for the
 * model that the node reads.
 */
final class FormRequestBody implements RequestBody {
  private static final int MAX_BOUNDARY_LENGTH = 70;
  private static final int MAX_HEAD_BYTES = 4096;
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

  static boolean isForm(String contentType) {
    return contentType.toLowerCase(Locale.ROOT).startsWith("multipart/form-data");
  }

  static FormRequestBody read(String contentType, byte[] bytes) throws MalformedException {
    FormRequestBody form = new FormRequestBody(bytes);
    String delimiter = "--" + boundary(contentType);
    if (!form.hasAt(0, delimiter)) {
      // An engine that ignores the content type would read a preamble as the JSON request.
      throw new MalformedException(
          "the form must begin with its boundary " + Excerpt.of(delimiter));
    }
    int start = delimiter.length();
    for (int parts = 0; !form.hasAt(start, "--"); parts++) {
      if (parts == MAX_PARTS) {
        throw new MalformedException("the form has more than " + MAX_PARTS + " parts; send fewer");
      }
      int next = form.find(delimiter, start);
      form.readPart(start, next - 2);
      start = next + delimiter.length();
    }
    if (bytes.length - start > "--\r\n\r\n".length()) {
      throw new MalformedException("the form has data after its closing boundary; remove it");
    }
    return form;
  }

  private static String boundary(String contentType) throws MalformedException {
    String error =
        "Content-Type " + Excerpt.of(contentType) + " must name one boundary of 1 to 70 characters";
    try {
      List<String> named =
          MediaType.parse(contentType).parameters().getOrDefault("boundary", List.of());
      if (named.size() != 1
          || named.get(0).isEmpty()
          || named.get(0).length() > MAX_BOUNDARY_LENGTH) {
        throw new MalformedException(error);
      }
      return named.get(0);
    } catch (IllegalArgumentException e) {
      throw new MalformedException(error, e);
    }
  }

  private void readPart(int start, int end) throws MalformedException {
    int valueStart = find("\r\n\r\n", start) + 4;
    if (valueStart > end
        || valueStart - start > MAX_HEAD_BYTES
        || !hasAt(start, "\r\n")
        || !hasAt(end, "\r\n")) {
      throw new MalformedException(
          "the form's part at byte " + start + " is malformed; send it as RFC 7578 describes");
    }
    String name = fieldName(text(start, valueStart));
    if (name.equalsIgnoreCase("model")) {
      if (model != null || end - valueStart > MAX_VALUE_BYTES) {
        throw new MalformedException(
            "field 'model' must be given once, with at most " + MAX_VALUE_BYTES + " bytes");
      }
      model = new Value(text(valueStart, end), valueStart, end);
    } else if (name.equals("stream")) {
      stream = hasAt(valueStart, "true\r\n");
    }
  }

  private static String fieldName(String head) throws MalformedException {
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

  /** Searches in linear time, because the client chooses both the boundary and the data. */
  private int find(String ascii, int from) throws MalformedException {
    var search =
        AbstractSearchProcessorFactory.newKmpSearchProcessorFactory(
            ascii.getBytes(StandardCharsets.US_ASCII));
    int last =
        Unpooled.wrappedBuffer(bytes)
            .forEachByte(from, bytes.length - from, search.newSearchProcessor());
    if (last < 0) {
      throw new MalformedException("the form ends before its closing boundary; send all of it");
    }
    return last + 1 - ascii.length();
  }

  private boolean hasAt(int offset, String ascii) {
    for (int i = 0; i < ascii.length(); i++) {
      if (offset + i >= bytes.length || bytes[offset + i] != ascii.charAt(i)) {
        return false;
      }
    }
    return true;
  }

  private String text(int start, int end) {
    return new String(bytes, start, end - start, StandardCharsets.UTF_8);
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
