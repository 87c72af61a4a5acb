// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.tensors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferTensorContents;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Collections;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InferMessageTest {
  private static final int LIMIT = 1 << 20;

  private static ModelInferRequest.Builder typed(
      String datatype, InferTensorContents.Builder contents) {
    return ModelInferRequest.newBuilder()
        .setModelName("m")
        .addInputs(
            InferInputTensor.newBuilder().setName("x").setDatatype(datatype).setContents(contents));
  }

  private static byte[] repeated(int count, int... bytes) {
    byte[] all = new byte[count * bytes.length];
    for (int i = 0; i < all.length; i++) {
      all[i] = (byte) bytes[i % bytes.length];
    }
    return all;
  }

  @Test
  void largeTypedContentsBecomeTheSameRawBytes() throws Exception {
    Random random = new Random(1);
    InferTensorContents.Builder contents = InferTensorContents.newBuilder();
    ByteBuffer expected = ByteBuffer.allocate(20_000 * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    while (expected.hasRemaining()) {
      long value = random.nextLong() >> random.nextInt(64);
      contents.addInt64Contents(value);
      expected.putLong(value);
    }
    byte[] message = typed("INT64", contents).setId("a").build().toByteArray();

    ModelInferRequest raw = InferMessage.parse(message).toRaw(LIMIT);

    assertThat(InferMessage.isLarge(message)).isTrue();
    assertThat(raw.getId()).isEqualTo("a");
    assertThat(raw.getInputs(0).hasContents()).isFalse();
    assertThat(raw.getRawInputContents(0).toByteArray()).isEqualTo(expected.array());
  }

  @Test
  void rawContentsOfAnySizeNeedNoParsing() {
    ModelInferRequest request =
        ModelInferRequest.newBuilder()
            .addRawInputContents(ByteString.copyFrom(new byte[LIMIT]))
            .build();

    assertThat(InferMessage.isLarge(request.toByteArray())).isFalse();
  }

  @Test
  void refusesContentsThatGrowBeyondTheLimit() {
    InferTensorContents.Builder zeros =
        InferTensorContents.newBuilder().addAllInt64Contents(Collections.nCopies(200_000, 0L));
    byte[] message = typed("INT64", zeros).build().toByteArray();

    assertThatThrownBy(() -> InferMessage.parse(message).toRaw(LIMIT))
        .hasMessageContaining("take 1600000 bytes as tensors, more than 1048576");
  }

  /** The tags are those of inputs, outputs, raw contents, parameters and an unknown field. */
  @ParameterizedTest
  @ValueSource(ints = {0x2a, 0x32, 0x3a, 0x22, 0x7a})
  void refusesMillionsOfEmptyFields(int tag) {
    assertThatThrownBy(() -> InferMessage.parse(repeated(8 << 20, tag, 0)))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("more than 262144 bytes of names, shapes and parameters");
  }

  @Test
  void aDamagedLargeMessageIsParsedOrRefused() {
    Random random = new Random(2);
    InferTensorContents.Builder texts = InferTensorContents.newBuilder();
    for (int i = 0; i < 700; i++) {
      texts.addBytesContents(ByteString.copyFrom(new byte[100]));
    }
    byte[] valid = typed("BYTES", texts).build().toByteArray();
    int refused = 0;
    for (int round = 0; round < 500; round++) {
      byte[] damaged = valid.clone();
      damaged[random.nextInt(32)] = (byte) random.nextInt();
      try {
        assertThat(InferMessage.parse(damaged).toRaw(LIMIT).getSerializedSize()).isLessThan(LIMIT);
      } catch (MalformedException expected) {
        refused++;
      }
    }
    assertThat(refused).isBetween(1, 499);
  }
}
