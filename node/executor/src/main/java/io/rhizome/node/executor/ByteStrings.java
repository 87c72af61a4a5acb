// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Reads and writes BYTES tensors: each element is its length in 4 bytes and then its content. */
public final class ByteStrings {
  private ByteStrings() {}

  /** The elements of a checked tensor, as views of its bytes. */
  public static List<ByteBuffer> elements(Tensor tensor) {
    ByteBuffer data = tensor.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    List<ByteBuffer> elements = new ArrayList<>();
    while (data.hasRemaining()) {
      int length = data.getInt();
      elements.add(data.slice(data.position(), length));
      data.position(data.position() + length);
    }
    return elements;
  }

  /** The elements of a checked tensor as text; {@code INVALID_ARGUMENT} if one is not UTF-8. */
  public static List<String> texts(Tensor tensor) throws InferenceException {
    List<String> texts = new ArrayList<>();
    for (ByteBuffer element : elements(tensor)) {
      try {
        texts.add(StandardCharsets.UTF_8.newDecoder().decode(element).toString());
      } catch (CharacterCodingException e) {
        throw new InferenceException(
            Code.INVALID_ARGUMENT,
            "input '%s': element %d is not valid UTF-8".formatted(tensor.name(), texts.size()),
            e);
      }
    }
    return texts;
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
