// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.share;

import com.google.protobuf.ByteString;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.executor.steps.Preprocess;
import io.rhizome.node.executor.tasks.ImageSteps;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.node.serving.dispatch.tensors.RequestCosts;
import io.rhizome.scheduler.share.SharePlan;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The texts, images or recordings of a {@code ModelInferRequest}.
 *
 * <p>A task answers each row by itself. A model with declared steps may instead treat its images as
 * the frames of one clip. Only its holder has tried that, so it confirms independent rows in its
 * answer to a part.
 */
public final class InferRows implements Rows {
  /** The id of each part. It asks the holder for {@link #INDEPENDENT}. */
  public static final String PART_ID = "rhizome-part";

  /** The parameter by which a holder confirms that the rows do not affect each other. */
  public static final String INDEPENDENT = "rhizome_independent_rows";

  private final ModelInferRequest request;
  private final boolean needsConfirmation;

  /**
   * The offset of each row and of the end, by the index of the input. Other inputs go to all parts.
   */
  private final Map<Integer, int[]> offsets = new TreeMap<>();

  private long[] work = {};

  private InferRows(ModelInferRequest request, Manifest model) {
    this.request = request.toBuilder().setModelVersion(Long.toString(model.version())).build();
    this.needsConfirmation = model.task() == null;
  }

  /** Finds the rows. Empty if the request must run whole, or is one that a holder would refuse. */
  public static Optional<Rows> read(byte[] message, Manifest model) {
    if ((model.task() == null && model.preprocess().isEmpty())
        || !model.clientOutputs().stream().allMatch(TensorSpec::hasAnyBatch)) {
      return Optional.empty();
    }
    try {
      InferRows rows = new InferRows(InferenceCodec.parse(message), model);
      for (int i = 0; i < rows.request.getInputsCount(); i++) {
        String name = rows.request.getInputs(i).getName();
        boolean isQuery =
            model.clientInputs().stream()
                .anyMatch(spec -> spec.name().equals(name) && !spec.hasAnyBatch());
        if (!isQuery
            && !rows.addInput(
                i,
                ImageSteps.areDeclaredBy(model) ? Preprocess.MAX_IMAGES : RequestLimits.MAX_ROWS)) {
          return Optional.empty();
        }
      }
      return rows.offsets.isEmpty() || rows.part(0, 0).length > MAX_COMMON_BYTES
          ? Optional.empty()
          : Optional.of(rows);
    } catch (MalformedException e) {
      return Optional.empty();
    }
  }

  /**
   * Finds the rows of one input, which have one element or a pair. Returns false if it has none.
   */
  private boolean addInput(int index, int maxRows) {
    ModelInferRequest.InferInputTensor input = request.getInputs(index);
    long rows = input.getShapeCount() == 0 ? 0 : input.getShape(0);
    long columns = input.getShapeCount() == 2 ? input.getShape(1) : 1;
    if (!input.getDatatype().equals("BYTES")
        || rows < 2
        || rows > maxRows
        || (!offsets.isEmpty() && rows != work.length)) {
      return false;
    }
    work = Arrays.copyOf(work, (int) rows);
    int[] starts = new int[work.length + 1];
    ByteBuffer data =
        request
            .getRawInputContents(index)
            .asReadOnlyByteBuffer()
            .slice()
            .order(ByteOrder.LITTLE_ENDIAN);
    for (int row = 0; row < work.length; row++) {
      for (long column = 0; column < columns; column++) {
        int length = data.remaining() < Integer.BYTES ? -1 : data.getInt();
        if (length < 0 || length > data.remaining()) {
          return false;
        }
        data.position(data.position() + length);
      }
      starts[row + 1] = data.position();
      work[row] += RequestCosts.workOfRow(input.getName(), starts[row + 1] - starts[row]);
    }
    offsets.put(index, starts);
    return !data.hasRemaining();
  }

  /** Returns a holder's answer to a part, which confirms that the model's rows are independent. */
  public static ModelInferResponse confirm(ModelInferResponse answer) {
    return answer.toBuilder()
        .putParameters(INDEPENDENT, InferParameter.newBuilder().setBoolParam(true).build())
        .build();
  }

  @Override
  public long[] work() {
    return work;
  }

  @Override
  public byte[] part(int from, int to) {
    ModelInferRequest.Builder part = request.toBuilder().setId(PART_ID);
    offsets.forEach((input, starts) -> {
      part.getInputsBuilder(input).setShape(0, to - from);
      part.setRawInputContents(
          input, request.getRawInputContents(input).substring(starts[from], starts[to]));
    });
    return part.build().toByteArray();
  }

  @Override
  public void check(RowsResponse answer) throws IOException {
    ModelInferResponse part = RawMessages.inferResponse(answer.body());
    if (needsConfirmation && !part.containsParameters(INDEPENDENT)) {
      throw new IOException("the holder does not know that the model's rows are independent");
    }
    long rowBytes = 0;
    for (int i = 0; i < Math.min(part.getOutputsCount(), part.getRawOutputContentsCount()); i++) {
      ModelInferResponse.InferOutputTensor output = part.getOutputs(i);
      if (output.getShapeCount() > 0 && !output.getDatatype().equals("BYTES")) {
        rowBytes += part.getRawOutputContents(i).size() / Math.max(1, output.getShape(0));
      } else if (output.getShapeCount() == 2) {
        requireWithin(output.getShape(1) * work.length, RequestLimits.MAX_CLASSES);
      }
    }
    requireWithin(rowBytes * work.length, RequestLimits.MAX_JOINED_BYTES);
  }

  /** An answer beyond a limit must not pass because it was shared. A holder words the error. */
  private static void requireWithin(long amount, long limit) throws IOException {
    if (amount > limit) {
      throw new IOException("the whole answer would exceed a limit");
    }
  }

  @Override
  public RowsResponse join(SortedMap<SharePlan.Part, RowsResponse> answers, RequestTiming timing)
      throws IOException {
    List<ModelInferResponse> parts = new ArrayList<>();
    List<Integer> truncated = new ArrayList<>();
    for (Map.Entry<SharePlan.Part, RowsResponse> answer : answers.entrySet()) {
      SharePlan.Part rows = answer.getKey();
      ModelInferResponse part = RawMessages.inferResponse(answer.getValue().body());
      parts.add(part);
      if (!part.getModelVersion().equals(request.getModelVersion())
          || !part.getOutputsList().equals(outputsWith(parts.get(0), rows.to() - rows.from()))) {
        throw new IOException("the parts differ in their version or their outputs");
      }
      Truncation.of(part).forEach(row -> truncated.add(rows.from() + row));
    }
    ModelInferResponse.Builder whole =
        parts.get(0).toBuilder()
            .setId(request.getId())
            .removeParameters(INDEPENDENT)
            .clearOutputs()
            .addAllOutputs(outputsWith(parts.get(0), work.length));
    for (ModelInferResponse part : parts.subList(1, parts.size())) {
      for (int i = 0; i < whole.getOutputsCount(); i++) {
        whole.setRawOutputContents(
            i, whole.getRawOutputContents(i).concat(part.getRawOutputContents(i)));
      }
    }
    requireWithin(
        whole.getRawOutputContentsList().stream().mapToLong(ByteString::size).sum(),
        RequestLimits.MAX_JOINED_BYTES);
    Truncation.mark(
        whole, truncated, parts.stream().mapToLong(Truncation::tokenLimit).max().orElse(0));
    String names =
        RowsResponse.joinNames(
            parts.stream()
                .map(part -> part.getParametersOrThrow(InferenceCodec.SERVED_BY).getStringParam()));
    whole.putParameters(
        InferenceCodec.SERVED_BY, InferParameter.newBuilder().setStringParam(names).build());
    return new RowsResponse(whole.build().toByteArray(), Map.of(), timing);
  }

  private static List<ModelInferResponse.InferOutputTensor> outputsWith(
      ModelInferResponse like, int rows) {
    return like.getOutputsList().stream()
        .map(output -> output.toBuilder().setShape(0, rows).build())
        .toList();
  }
}
