// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RequestHeadFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(64 << 10, 40, Set.of(MalformedException.class));
  private static final ByteString INPUT = ByteString.copyFromUtf8("text");

  @Test
  void scansOrRefusesAnyMessage() throws Exception {
    ModelInferRequest request =
        ModelInferRequest.newBuilder()
            .setModelName("digits")
            .setModelVersion("3")
            .setId("r-1")
            .putParameters("p", InferParameter.newBuilder().setInt64Param(4).build())
            .addInputs(ModelInferRequest.InferInputTensor.newBuilder().setName("x").addShape(2))
            .addInputs(ModelInferRequest.InferInputTensor.newBuilder().setNameBytes(INPUT))
            .addRawInputContents(ByteString.copyFrom(new byte[8]))
            .build();
    Fuzzer.run(
        getClass(),
        RequestHeadFuzzTest::fuzzerTestOneInput,
        10_000,
        List.of(request.toByteArray()));
  }

  public static boolean fuzzerTestOneInput(byte[] input) {
    CONTRACT.parse(input, () -> RequestHead.idIn(input));
    CONTRACT.parse(input, () -> RequestHead.scan(input).version());
    boolean hasInput =
        CONTRACT.parse(input, () -> RequestHead.hasInput(input, INPUT)).orElseThrow();
    Optional<RequestHead> head = CONTRACT.parse(input, () -> RequestHead.scan(input));
    ModelInferRequest whole;
    try {
      whole = ModelInferRequest.parseFrom(input);
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
    if (whole.getModelName().length() <= RequestHead.MAX_NAME_CHARACTERS) {
      assertThat(head)
          .contains(new RequestHead(whole.getModelName(), whole.getModelVersion(), whole.getId()));
    }
    assertThat(hasInput)
        .isEqualTo(whole.getInputsList().stream().anyMatch(in -> in.getNameBytes().equals(INPUT)));
    return head.isPresent();
  }
}
