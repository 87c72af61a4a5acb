// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client;

import com.google.protobuf.ByteString;
import io.rhizome.client.calls.MediaRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.store.Datatype;
import io.rhizome.text.Surrogates;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;

/**
 * Builds the usual inference requests, which have one input. Use the message's builder for others.
 */
public final class Requests {
  private Requests() {}

  /** Returns a request with an FP32 tensor, whose values are in row-major order. */
  public static ModelInferRequest ofFloats(String input, float[] values, long... shape) {
    long elements = Arrays.stream(shape).reduce(1, Math::multiplyExact);
    if (elements != values.length) {
      throw new IllegalArgumentException(
          "input '%s' has %d values, but its shape %s needs %d"
              .formatted(input, values.length, Arrays.toString(shape), elements));
    }
    ByteBuffer raw =
        ByteBuffer.allocate(Math.multiplyExact(values.length, Float.BYTES))
            .order(ByteOrder.LITTLE_ENDIAN);
    raw.asFloatBuffer().put(values);
    ModelInferRequest.Builder request = ModelInferRequest.newBuilder();
    request
        .addInputsBuilder()
        .setName(input)
        .setDatatype(Datatype.FP32.name())
        .addAllShape(Arrays.stream(shape).boxed().toList());
    return request.addRawInputContents(ByteString.copyFrom(raw)).build();
  }

  /**
   * Returns a request with texts, for a model that has a tokenizer.
   *
   * @throws IllegalArgumentException if a text has half a character, as {@code substring} can leave
   */
  public static ModelInferRequest ofTexts(String input, String... texts) {
    for (int i = 0; i < texts.length; i++) {
      if (Surrogates.hasUnpaired(texts[i])) {
        throw new IllegalArgumentException(
            "text %d has half a character (an unpaired surrogate); split texts only between whole characters"
                .formatted(i));
      }
    }
    return ofElements(input, Arrays.stream(texts).map(ByteString::copyFromUtf8).toList());
  }

  /** Returns a request with encoded images or recordings, for a model that decodes them. */
  public static ModelInferRequest ofEncoded(String input, byte[]... files) {
    return ofElements(input, Arrays.stream(files).map(ByteString::copyFrom).toList());
  }

  private static ModelInferRequest ofElements(String input, List<ByteString> elements) {
    return ModelInferRequest.newBuilder().addInputs(MediaRequest.tensor(input, elements)).build();
  }
}
