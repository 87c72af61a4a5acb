// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.text;

import com.linecorp.armeria.common.MediaType;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.search.AbstractSearchProcessorFactory;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.text.Excerpt;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the parts of a {@code multipart/form-data} body (RFC 7578) without copying them. Time is
 * linear in the body and memory is constant, whatever the client chose as boundary and data.
 * Multipart libraries give neither these bounds nor byte offsets.
 */
public final class FormScanner {
  private static final int MAX_BOUNDARY_LENGTH = 70;
  private static final int MAX_HEAD_BYTES = 4096;

  private final byte[] bytes;
  private final int length;
  private final int maxParts;
  private final String delimiter;
  private final int preambleBytes;

  /** The offset after the last delimiter that was read. */
  private int position;

  private int parts;

  /**
   * A part of the form.
   *
   * @param head its header lines, each between two line ends
   * @param start the offset of its value
   * @param end the end of its value, exclusive
   */
  public record Part(String head, int start, int end) {
    public int length() {
      return end - start;
    }
  }

  /** Starts to scan the first {@code length} bytes of a body. */
  public FormScanner(String contentType, byte[] bytes, int length, int maxParts)
      throws MalformedException {
    this.bytes = bytes;
    this.length = length;
    this.maxParts = maxParts;
    this.delimiter = "--" + boundary(contentType);
    this.preambleBytes = find(delimiter, 0);
    this.position = preambleBytes + delimiter.length();
  }

  private static String boundary(String contentType) throws MalformedException {
    String error =
        "Content-Type %s must be that of a form, with one boundary of 1 to 70 characters"
            .formatted(Excerpt.of(contentType));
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

  /** Returns the number of bytes before the first delimiter. */
  public int preambleBytes() {
    return preambleBytes;
  }

  /** Returns the number of bytes after the closing delimiter, once all parts are read. */
  public int epilogueBytes() {
    return length - position - "--".length();
  }

  /** Returns the next part, or null after the last. */
  public @Nullable Part next() throws MalformedException {
    if (hasAt(position, "--")) {
      return null;
    }
    if (parts++ == maxParts) {
      throw new MalformedException("the form has more than " + maxParts + " parts; send fewer");
    }
    int start = position;
    int end = find(delimiter, start) - 2;
    int valueStart = find("\r\n\r\n", start) + 4;
    if (valueStart > end
        || valueStart - start > MAX_HEAD_BYTES
        || !hasAt(start, "\r\n")
        || !hasAt(end, "\r\n")) {
      throw new MalformedException(
          "the form's part at byte " + start + " is malformed; send it as RFC 7578 describes");
    }
    position = end + 2 + delimiter.length();
    return new Part(text(start, valueStart), valueStart, end);
  }

  /**
   * Returns the value of a short field.
   *
   * @param name the field's name, for the error
   */
  public String text(String name, Part part, int maxBytes) throws MalformedException {
    if (part.length() > maxBytes) {
      throw new MalformedException(
          "field '%s' has %d bytes; at most %d are allowed"
              .formatted(name, part.length(), maxBytes));
    }
    return text(part.start(), part.end());
  }

  private String text(int start, int end) {
    return new String(bytes, start, end - start, StandardCharsets.UTF_8);
  }

  /**
   * Finds a text of at least two characters in linear time. Knuth-Morris-Pratt takes a call for
   * each byte, so it runs only behind a match of the first two.
   */
  private int find(String ascii, int from) throws MalformedException {
    byte[] wanted = ascii.getBytes(StandardCharsets.US_ASCII);
    var search = AbstractSearchProcessorFactory.newKmpSearchProcessorFactory(wanted);
    ByteBuf body = Unpooled.wrappedBuffer(bytes);
    for (int at = findPair(wanted, from); at >= 0; at = findPair(wanted, at + wanted.length + 1)) {
      int window = Math.min(2 * wanted.length, length - at);
      int last = body.forEachByte(at, window, search.newSearchProcessor());
      if (last >= 0) {
        return last + 1 - wanted.length;
      }
    }
    throw new MalformedException("the form ends before its closing boundary; send all of it");
  }

  /** Returns the next offset of a text's first two bytes, or -1. */
  private int findPair(byte[] wanted, int from) {
    for (int at = from; at < length - 1; at++) {
      if (bytes[at] == wanted[0] && bytes[at + 1] == wanted[1]) {
        return at;
      }
    }
    return -1;
  }

  private boolean hasAt(int offset, String ascii) {
    for (int i = 0; i < ascii.length(); i++) {
      if (offset + i >= length || bytes[offset + i] != ascii.charAt(i)) {
        return false;
      }
    }
    return true;
  }
}
