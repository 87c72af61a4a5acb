// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.internal.CompositeReadableBuffer;
import io.grpc.internal.ReadableBuffers;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TruncationGuardTest {
  private static final int FRAME_BYTES = 1_000;

  @ParameterizedTest
  @CsvSource({"100,false", "100,true", "50000,false", "50000,true"})
  void findsTheMarkOfAForwardedAnswerAndLeavesItsBytes(int size, boolean cut) throws IOException {
    ModelInferResponse.Builder response =
        ModelInferResponse.newBuilder()
            .putParameters("other", InferParameter.newBuilder().setInt64Param(200).build())
            .addRawOutputContents(ByteString.copyFromUtf8("rhizome_truncated".repeat(size / 17)));
    Truncation.mark(response, cut ? List.of(3) : List.of());
    byte[] encoded = response.build().toByteArray();

    try (InputStream received = forwarded(encoded)) {
      assertThat(Truncation.isUnmarked(received)).isEqualTo(!cut);
      assertThat(RawMessages.bytes(received)).isEqualTo(encoded);
    }
  }

  @Test
  void leavesAMalformedAnswerToTheParser() throws IOException {
    byte[] cutOff = {0x32, 0x7f, 1};
    InputStream received = forwarded(cutOff);

    assertThat(Truncation.isUnmarked(received)).isFalse();
    assertThat(RawMessages.bytes(received)).isEqualTo(cutOff);
  }

  /** Returns a message as the transport hands it over: in the buffers of its frames. */
  private static InputStream forwarded(byte[] message) {
    CompositeReadableBuffer frames = new CompositeReadableBuffer();
    for (int at = 0; at < message.length; at += FRAME_BYTES) {
      frames.addBuffer(
          ReadableBuffers.wrap(message, at, Math.min(FRAME_BYTES, message.length - at)));
    }
    return RawMessages.FORWARD_INFER.parseResponse(ReadableBuffers.openStream(frames, true));
  }
}
