// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.block;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.share.InferRows;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import java.util.Optional;

/** A model that repeats each row's number across its output, and refuses negative numbers. */
public final class RowModel {
  private RowModel() {}

  /** Returns an item of one row, whose id is its number. */
  public static ModelInferRequest.Builder item(int number) {
    ModelInferRequest.Builder item = ModelInferRequest.newBuilder().setId("row " + number);
    item.addInputsBuilder().setName("x").setDatatype("INT32").addShape(1).addShape(1);
    return item.addRawInputContents(repeat(number, 1));
  }

  private static ByteString repeat(int number, int times) {
    ByteBuffer data = ByteBuffer.allocate(times * Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    while (data.hasRemaining()) {
      data.putInt(number);
    }
    return ByteString.copyFrom(data.flip());
  }

  /** Answers as a holder does, with a microsecond for each row. Empty if a row is refused. */
  public static Optional<ModelInferResponse> answer(byte[] message, int width)
      throws MalformedException {
    ModelInferRequest request = InferenceCodec.parse(message);
    IntBuffer rows =
        request
            .getRawInputContents(0)
            .asReadOnlyByteBuffer()
            .order(ByteOrder.LITTLE_ENDIAN)
            .asIntBuffer();
    ModelInferResponse.Builder answer =
        ModelInferResponse.newBuilder()
            .setModelName("rows")
            .setModelVersion("3")
            .setId(request.getId());
    int count = rows.remaining();
    answer.addOutputsBuilder().setName("y").setDatatype("INT32").addShape(count).addShape(width);
    ByteString data = ByteString.EMPTY;
    while (rows.hasRemaining()) {
      int number = rows.get();
      if (number < 0) {
        return Optional.empty();
      }
      data = data.concat(repeat(number, width));
    }
    ModelInferResponse timed =
        InferenceCodec.withRunTime(answer.addRawOutputContents(data).build(), count * 1_000L);
    return Optional.of(
        request.getId().equals(InferRows.PART_ID) ? InferRows.confirm(timed) : timed);
  }
}
