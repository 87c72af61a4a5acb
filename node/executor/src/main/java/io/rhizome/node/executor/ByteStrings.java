// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Reads and writes BYTES tensors: each element is its length in 4 bytes and then its content. */
public final class ByteStrings {
  /** Text is validated in pieces of this many characters. */
  private static final int CHECKED_CHARS = 512;

  private ByteStrings() {}

  /** The elements of a checked tensor, as views of its bytes. */
  public static List<ByteBuffer> elements(Tensor tensor) {
    ByteBuffer data = tensor.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    List<ByteBuffer> elements = new ArrayList<>();
    while (data.hasRemaining()) {
      elements.add(next(data));
    }
    return elements;
  }

  /** Returns a view of the element at a little-endian buffer's position, and moves past it. */
  public static ByteBuffer next(ByteBuffer data) {
    int length = data.getInt();
    ByteBuffer element = data.slice(data.position(), length);
    data.position(data.position() + length);
    return element;
  }

  /** As {@link #elements}; {@code INVALID_ARGUMENT} if one is not UTF-8. Copies no element. */
  public static List<ByteBuffer> utf8Elements(Tensor tensor) throws InferenceException {
    List<ByteBuffer> elements = elements(tensor);
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    CharBuffer discarded = CharBuffer.allocate(CHECKED_CHARS);
    for (int i = 0; i < elements.size(); i++) {
      ByteBuffer rest = elements.get(i).duplicate();
      CoderResult result;
      do {
        result = decoder.decode(rest, discarded.clear(), true);
      } while (result.isOverflow());
      if (result.isError()) {
        throw new InferenceException(
            Code.INVALID_ARGUMENT,
            "input '%s': element %d is not valid UTF-8".formatted(tensor.name(), i));
      }
    }
    return elements;
  }

  /** The elements of a checked tensor as text; {@code INVALID_ARGUMENT} if one is not UTF-8. */
  public static List<String> texts(Tensor tensor) throws InferenceException {
    return utf8Elements(tensor).stream()
        .map(element -> StandardCharsets.UTF_8.decode(element).toString())
        .toList();
  }

  /** A tensor of these elements. */
  public static Tensor tensor(String name, List<Long> shape, List<byte[]> elements) {
    int size = 0;
    for (byte[] element : elements) {
      size = Math.addExact(size, Integer.BYTES + element.length);
    }
    ByteBuffer data = ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
    elements.forEach(element -> data.putInt(element.length).put(element));
    return new Tensor(name, Datatype.BYTES, shape, data.flip());
  }

  /** A tensor of these texts in UTF-8. */
  public static Tensor ofTexts(String name, List<Long> shape, List<String> texts) {
    return tensor(
        name, shape, texts.stream().map(text -> text.getBytes(StandardCharsets.UTF_8)).toList());
  }
}
