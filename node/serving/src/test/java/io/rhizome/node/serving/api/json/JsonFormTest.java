// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class JsonFormTest {
  private static final OutputForms ALL_JSON = new OutputForms(false, new TreeMap<>());

  private static ModelInferResponse answer(ByteString raw) {
    ModelInferResponse.Builder answer = ModelInferResponse.newBuilder();
    answer.addOutputsBuilder().setName("text").setDatatype("BYTES").addShape(1);
    return answer.addRawOutputContents(raw).build();
  }

  private static ByteString element(byte... bytes) {
    return ByteString.copyFrom(new byte[] {(byte) bytes.length, 0, 0, 0})
        .concat(ByteString.copyFrom(bytes));
  }

  @Test
  void readsTextThatLiesWithinALargerMessage() {
    ByteString message = ByteString.copyFromUtf8("before").concat(element((byte) 'a', (byte) 'b'));
    ByteString within = ByteString.copyFrom(message.toByteArray()).substring("before".length());

    assertThatCode(() -> JsonForm.check(answer(within), ALL_JSON)).doesNotThrowAnyException();
  }

  @Test
  void rejectsNonUtf8TextAndSuggestsBinaryOutput() {
    assertThatThrownBy(() -> JsonForm.check(answer(element((byte) 0xff)), ALL_JSON))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("element 0 is not UTF-8")
        .hasMessageContaining("binary_data_output");
  }
}
