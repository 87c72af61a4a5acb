// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.store.Datatype;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Checks that the outputs of an answer can be written as JSON, before its first byte is sent. */
final class JsonForm {
  private JsonForm() {}

  /**
   * Checks the outputs that were not requested as binary.
   *
   * @throws MalformedException if an output has no JSON form
   * @throws IOException if the response is malformed
   */
  static void check(ModelInferResponse response, OutputForms forms)
      throws IOException, MalformedException {
    requireRawContents(response);
    for (int i = 0; i < response.getOutputsCount(); i++) {
      String name = response.getOutputs(i).getName();
      if (!forms.binary(name)) {
        check(name, response.getOutputs(i).getDatatype(), response.getRawOutputContents(i));
      }
    }
  }

  static void requireRawContents(ModelInferResponse response) throws IOException {
    if (response.getRawOutputContentsCount() != response.getOutputsCount()) {
      throw new IOException("raw_output_contents: not one entry for each output");
    }
  }

  static void check(String output, String type, ByteString raw)
      throws IOException, MalformedException {
    Datatype datatype;
    try {
      datatype = Datatype.valueOf(type);
    } catch (IllegalArgumentException e) {
      throw new IOException("output '" + output + "' is malformed: datatype " + type, e);
    }
    switch (datatype) {
      case BYTES -> checkTexts(output, raw);
      default -> {
        if (raw.size() % datatype.elementBytes() != 0) {
          throw new IOException("output '" + output + "' is malformed: it ends within an element");
        }
      }
    }
  }

  private static void checkTexts(String output, ByteString raw)
      throws IOException, MalformedException {
    ByteBuffer data = raw.asReadOnlyByteBuffer().slice().order(ByteOrder.LITTLE_ENDIAN);
    for (int element = 0; data.hasRemaining(); element++) {
      int length = data.remaining() < Integer.BYTES ? -1 : data.getInt();
      if (length < 0 || length > data.remaining()) {
        throw new IOException("output '" + output + "' is malformed: it ends within an element");
      }
      int end = data.position() + length;
      if (!raw.substring(data.position(), end).isValidUtf8()) {
        throw new MalformedException(
            "output '%s': element %d is not UTF-8 and has no JSON form: ask for it over gRPC, or over REST with parameters.binary_data_output"
                .formatted(output, element));
      }
      data.position(end);
    }
  }
}
