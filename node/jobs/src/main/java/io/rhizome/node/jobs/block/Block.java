// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.block;

import static io.rhizome.node.protocol.inference.ModelInferResponse.ID_FIELD_NUMBER;
import static io.rhizome.node.protocol.inference.ModelInferResponse.RAW_OUTPUT_CONTENTS_FIELD_NUMBER;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.node.serving.api.json.BatchLine;
import io.rhizome.node.serving.dispatch.share.InferRows;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.store.Datatype;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Items that run as one request. A block of one item is that item, whatever it holds. A larger one
 * joins items of one row each, which differ only in their ids and their data.
 *
 * <p>Only a holder knows whether its model's rows affect each other. A joined request therefore
 * asks it to confirm that they do not, and an answer without that confirmation is dropped. Not
 * thread-safe.
 */
public final class Block {
  /** A failed block is cut into this many parts. Two would run its good rows again more often. */
  private static final int PARTS = 8;

  private static final int MAX_BYTES = BlockLimit.TABLE_BYTES;

  private final List<Item> items = new ArrayList<>();
  private int bytes;

  /** The first item with raw contents, and its tensors; null until a second item is offered. */
  private @Nullable Pattern pattern;

  /** An item, and its row if the block has several. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared or hashed.
  private record Item(int number, byte[] request, @Nullable Row row) {
    Row joined() {
      return Objects.requireNonNull(row);
    }
  }

  private record Pattern(ModelInferRequest request, ByteString common, List<Tensor> inputs) {}

  /** Creates a block of one encoded {@code ModelInferRequest}, which must not be modified. */
  public Block(int item, byte[] request) {
    items.add(new Item(item, request, null));
    bytes = request.length;
  }

  private Block(List<Item> part, @Nullable Pattern pattern) {
    items.addAll(part);
    this.pattern = pattern;
  }

  public int size() {
    return items.size();
  }

  /** Returns the number that an item of this block has in its job. */
  public int item(int index) {
    return items.get(index).number();
  }

  /** Returns whether no further item should be offered. */
  public boolean isFull(int mostItems) {
    return size() >= mostItems || bytes >= MAX_BYTES;
  }

  /** Adds an item if it can run in one request with the others. A malformed one cannot. */
  public boolean tryAdd(int item, byte[] request) {
    if (request.length > MAX_BYTES - bytes) {
      return false;
    }
    try {
      Pattern first = pattern == null ? readPattern() : pattern;
      Row row = rowOf(request);
      if (first == null || !fits(row, first)) {
        return false;
      }
      items.add(new Item(item, request, row));
      bytes += request.length;
      return true;
    } catch (IOException | MalformedException | InferenceException getsItsErrorAlone) {
      return false;
    }
  }

  private @Nullable Pattern readPattern()
      throws IOException, MalformedException, InferenceException {
    Item first = items.get(0);
    Row row = rowOf(first.request());
    ModelInferRequest request = InferenceCodec.parse(first.request());
    InferenceCodec.Decoded decoded = InferenceCodec.decode(request);
    // The top classes of an output with one dimension would be taken across the rows.
    if (BatchLine.is(request) || decoded.inputs().isEmpty() || !decoded.classes().isEmpty()) {
      return null;
    }
    for (Tensor input : decoded.inputs()) {
      Tensors.requireWellFormed(input);
      if (input.shape().isEmpty() || input.shape().get(0) != 1) {
        return null;
      }
    }
    items.set(0, new Item(first.number(), first.request(), row));
    pattern = new Pattern(request, row.common(), decoded.inputs());
    return pattern;
  }

  private static Row rowOf(byte[] request) throws IOException, MalformedException {
    Row row = Row.ofRequest(request);
    return row.contents().isEmpty()
        ? Row.ofRequest(InferenceCodec.parse(request).toByteArray())
        : row;
  }

  /** A row with too few or too many bytes would shift the data of all rows after it. */
  private static boolean fits(Row row, Pattern first) throws InferenceException {
    if (!row.common().equals(first.common()) || row.contents().size() != first.inputs().size()) {
      return false;
    }
    for (int i = 0; i < first.inputs().size(); i++) {
      Tensor like = first.inputs().get(i);
      ByteString data = row.contents().get(i);
      if (like.datatype() == Datatype.BYTES) {
        Tensors.requireWellFormed(
            new Tensor(like.name(), like.datatype(), like.shape(), data.asReadOnlyByteBuffer()));
      } else if (data.size() != like.data().remaining()) {
        return false;
      }
    }
    return true;
  }

  /** Returns the encoded request for all items. */
  public byte[] request() {
    if (size() == 1) {
      return items.get(0).request();
    }
    ModelInferRequest.Builder joined =
        Objects.requireNonNull(pattern).request().toBuilder().setId(InferRows.PART_ID);
    for (int i = 0; i < joined.getInputsCount(); i++) {
      int input = i;
      ByteBuffer data =
          ByteBuffer.allocate(
              items.stream().mapToInt(item -> item.joined().contents().get(input).size()).sum());
      items.forEach(item -> item.joined().contents().get(input).copyTo(data));
      joined.getInputsBuilder(i).setShape(0, size());
      joined.setRawInputContents(i, UnsafeByteOperations.unsafeWrap(data.array()));
    }
    return joined.build().toByteArray();
  }

  /** Returns the number of items in a request that {@link #request} has made. */
  public static int sizeOf(byte[] request) {
    return RequestHead.idIn(request).equals(InferRows.PART_ID)
        ? (int) RequestHead.countRows(request)
        : 1;
  }

  /** Returns smaller blocks with the same items, to find those that made this one fail. */
  public List<Block> parts() {
    return partsOf(size() <= 2 * PARTS ? 1 : (size() + PARTS - 1) / PARTS);
  }

  /** Returns a block for each item. */
  public List<Block> singles() {
    return partsOf(1);
  }

  private List<Block> partsOf(int each) {
    return Lists.partition(items, each).stream().map(part -> new Block(part, pattern)).toList();
  }

  /**
   * Returns the encoded answer of each item, as it would have got it alone. Empty if the holder has
   * not confirmed independent rows, or an output lacks a row for each item.
   */
  public Optional<List<byte[]>> split(byte[] answer) {
    if (size() == 1) {
      return Optional.of(List.of(answer));
    }
    try {
      ModelInferResponse whole = RawMessages.inferResponse(answer);
      Optional<List<Output>> outputs =
          whole.containsParameters(InferRows.INDEPENDENT) ? outputsOf(whole) : Optional.empty();
      return outputs.isEmpty() ? Optional.empty() : Optional.of(split(whole, outputs.get()));
    } catch (IOException | InferenceException | IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  private Optional<List<Output>> outputsOf(ModelInferResponse whole) throws InferenceException {
    if (whole.getOutputsCount() == 0
        || whole.getOutputsCount() != whole.getRawOutputContentsCount()) {
      return Optional.empty();
    }
    List<Output> outputs = new ArrayList<>();
    for (InferOutputTensor output : whole.getOutputsList()) {
      if (output.getShapeCount() == 0 || output.getShape(0) != size()) {
        return Optional.empty();
      }
      ByteBuffer data = whole.getRawOutputContents(outputs.size()).asReadOnlyByteBuffer();
      Tensor tensor =
          new Tensor(
              output.getName(),
              Datatype.valueOf(output.getDatatype()),
              output.getShapeList(),
              data);
      Tensors.requireWellFormed(tensor);
      outputs.add(Output.of(tensor, size()));
    }
    return Optional.of(outputs);
  }

  private List<byte[]> split(ModelInferResponse whole, List<Output> outputs) throws IOException {
    ModelInferResponse.Builder each =
        whole.toBuilder()
            .clearId()
            .clearRawOutputContents()
            .removeParameters(InferRows.INDEPENDENT);
    each.getOutputsBuilderList().forEach(output -> output.setShape(0, 1));
    InferParameter micros = whole.getParametersMap().get(InferenceCodec.RUN_MICROS);
    if (micros != null) {
      each.putParameters(
          InferenceCodec.RUN_MICROS,
          InferParameter.newBuilder().setInt64Param(micros.getInt64Param() / size()).build());
    }
    Truncation.unmark(each);
    byte[] ofWholeRow = each.build().toByteArray();
    Truncation.mark(each, List.of(0), Truncation.tokenLimit(whole));
    byte[] ofCutRow = each.build().toByteArray();
    Set<Integer> cut = Truncation.of(whole);

    List<byte[]> answers = new ArrayList<>(size());
    for (int row = 0; row < size(); row++) {
      answers.add(encode(cut.contains(row) ? ofCutRow : ofWholeRow, row, outputs));
    }
    return answers;
  }

  /**
   * Encodes the answer of one row, without the cost of a builder. The common fields come first, so
   * that the store and the reader of results can share them.
   */
  private byte[] encode(byte[] common, int row, List<Output> outputs) throws IOException {
    ByteString id = items.get(row).joined().id();
    int size = common.length + CodedOutputStream.computeBytesSize(ID_FIELD_NUMBER, id);
    for (Output output : outputs) {
      size +=
          CodedOutputStream.computeUInt32Size(RAW_OUTPUT_CONTENTS_FIELD_NUMBER, output.bytesOf(row))
              + output.bytesOf(row);
    }
    byte[] answer = Arrays.copyOf(common, size);
    CodedOutputStream out =
        CodedOutputStream.newInstance(answer, common.length, size - common.length);
    out.writeBytes(ID_FIELD_NUMBER, id);
    for (Output output : outputs) {
      out.writeByteArray(
          RAW_OUTPUT_CONTENTS_FIELD_NUMBER,
          output.data(),
          output.starts()[row],
          output.bytesOf(row));
    }
    return answer;
  }

  /** The raw contents of an output, with the offset of each row and of the end. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared or hashed.
  private record Output(byte[] data, int[] starts) {
    static Output of(Tensor checked, int rows) {
      byte[] data = new byte[checked.data().remaining()];
      checked.data().duplicate().get(data);
      ByteBuffer rest = ByteBuffer.wrap(data).order(ByteOrder.LITTLE_ENDIAN);
      long texts =
          checked.datatype() == Datatype.BYTES ? Tensors.elements(checked.shape()) / rows : 0;
      int[] starts = new int[rows + 1];
      for (int row = 1; row <= rows; row++) {
        for (long i = 0; i < texts; i++) {
          var _ = ByteStrings.next(rest);
        }
        starts[row] = texts > 0 ? rest.position() : row * (rest.limit() / rows);
      }
      return new Output(data, starts);
    }

    int bytesOf(int row) {
      return starts[row + 1] - starts[row];
    }
  }
}
