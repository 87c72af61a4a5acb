// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.tensors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TensorMessageTest {
  private static final ByteString TEXT = ByteString.copyFromUtf8("text");

  private static ModelInferRequest.Builder texts(long rows) {
    ModelInferRequest.Builder request = ModelInferRequest.newBuilder().setModelName("m");
    request.addInputsBuilder().setName("text").setDatatype("BYTES").addShape(rows);
    return request.addRawInputContents(ByteString.copyFrom(new byte[40]));
  }

  @Test
  void encodesAParsedRequestOnlyWhenItsBytesAreAskedFor() throws MalformedException {
    ModelInferRequest request = texts(3).build();
    TensorMessage message = TensorMessage.of(request, 200);

    assertThat(RequestCosts.workOf(message)).isPositive();
    assertThat(message.parse()).isSameAs(request);
    assertThat(message.memoryBytes()).isEqualTo(200);

    assertThat(message.bytes()).isEqualTo(request.toByteArray());
    assertThat(message.parse()).isEqualTo(request).isNotSameAs(request);
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 0, 1, 3, Long.MAX_VALUE})
  void describesBothFormsAlike(long rows) {
    TensorMessage parsed = TensorMessage.of(texts(rows).build(), 0);
    TensorMessage encoded = TensorMessage.of(texts(rows).build().toByteArray());

    assertThat(parsed.size()).isEqualTo(encoded.size());
    assertThat(parsed.countRows()).isEqualTo(encoded.countRows());
    assertThat(RequestCosts.workOf(parsed)).isEqualTo(RequestCosts.workOf(encoded));
    assertThat(parsed.hasBytesInput() && parsed.hasInput(TEXT)).isTrue();
    assertThat(parsed.hasInput(ByteString.copyFromUtf8("tex"))).isFalse();
  }

  @Test
  void freesALargeBodyThatASmallTensorLiesIn() throws MalformedException {
    ModelInferRequest request = texts(1).build();
    TensorMessage message = TensorMessage.of(request, 30 << 20);

    assertThat(message.memoryBytes()).isEqualTo(request.getSerializedSize());
    assertThat(message.parse()).isEqualTo(request).isNotSameAs(request);
  }

  @Test
  void refusesALocalRequestThatAPeerWouldRefuse() {
    TensorMessage message = TensorMessage.of(texts(1).setId("x".repeat(300 << 10)).build(), 0);

    assertThatThrownBy(message::parse).hasMessageContaining("names, shapes and parameters");
  }
}
