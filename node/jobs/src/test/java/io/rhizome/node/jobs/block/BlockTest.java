// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.block;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceResults;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.json.BatchLine;
import io.rhizome.node.serving.dispatch.share.InferRows;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.store.Digest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BlockTest {
  private static final JobSpec SPEC =
      new JobSpec(new JobId("a"), "", "rows", 0, 0, Duration.ofHours(1));

  private static byte[] item(int number) {
    return RowModel.item(number).build().toByteArray();
  }

  private static Block blockOf(int items) {
    Block block = new Block(0, item(0));
    for (int i = 1; i < items; i++) {
      assertThat(block.tryAdd(i, item(i))).isTrue();
    }
    return block;
  }

  private static ModelInferResponse.Builder answerTo(Block block) throws MalformedException {
    return RowModel.answer(block.request(), 2).orElseThrow().toBuilder();
  }

  private static ModelInferRequest.Builder text(ByteString raw) {
    ModelInferRequest.Builder item = ModelInferRequest.newBuilder().addRawInputContents(raw);
    item.addInputsBuilder().setName("text").setDatatype("BYTES").addShape(1);
    return item;
  }

  private static boolean joins(ModelInferRequest.Builder first, ModelInferRequest.Builder second) {
    return new Block(0, first.build().toByteArray()).tryAdd(1, second.build().toByteArray());
  }

  @Test
  void eachItemGetsTheAnswerThatItGetsAlone() throws Exception {
    Block block = blockOf(5);
    ModelInferRequest.Builder typed = RowModel.item(5).clearRawInputContents();
    typed.getInputsBuilder(0).getContentsBuilder().addIntContents(5);
    assertThat(block.tryAdd(5, typed.build().toByteArray())).isTrue();

    List<byte[]> answers = block.split(answerTo(block).build().toByteArray()).orElseThrow();

    assertThat(Block.sizeOf(block.request())).isEqualTo(6);
    assertThat(answers).hasSize(6);
    for (int i = 0; i < answers.size(); i++) {
      assertThat(ModelInferResponse.parseFrom(answers.get(i)))
          .isEqualTo(RowModel.answer(item(i), 2).orElseThrow());
    }
  }

  @Test
  void aBlockOfOneIsItsItemWhateverThatHolds() {
    byte[] noRequest = {-1};
    Block block = new Block(7, noRequest);

    assertThat(block.tryAdd(8, item(8))).isFalse();
    assertThat(block.request()).isSameAs(noRequest);
    assertThat(block.split(noRequest).orElseThrow()).containsExactly(noRequest);
  }

  @Test
  void joinsNoRowWhoseDataWouldShiftTheOthers() {
    ModelInferRequest.Builder shortRow =
        RowModel.item(1).setRawInputContents(0, ByteString.copyFrom(new byte[3]));
    ByteString word = ByteString.copyFromUtf8("\2\0\0\0ab");

    assertThat(joins(RowModel.item(0), shortRow)).isFalse();
    assertThat(joins(shortRow, shortRow)).isFalse();
    assertThat(joins(text(word), text(ByteString.copyFromUtf8("\1\0\0\0a")))).isTrue();
    assertThat(joins(text(word), text(word.concat(word)))).isFalse();
    assertThat(joins(text(word), text(word.substring(0, 5)))).isFalse();
  }

  @Test
  void joinsOnlySingleRowsThatAskForTheSame() {
    ModelInferRequest.Builder permitted = RowModel.item(1);
    Truncation.permit(permitted, true);
    ModelInferRequest.Builder twoRows =
        RowModel.item(1).setRawInputContents(0, ByteString.copyFrom(new byte[8]));
    twoRows.getInputsBuilder(0).setShape(0, 2);
    ModelInferRequest.Builder classes = RowModel.item(1);
    classes
        .addOutputsBuilder()
        .setName("y")
        .putParameters("classification", InferParameter.newBuilder().setInt64Param(2).build());
    ModelInferRequest.Builder line =
        new BatchLine("a", "/v1/embeddings", new byte[] {'{', '}'}).request().toBuilder();

    assertThat(joins(permitted, permitted)).isTrue();
    assertThat(joins(RowModel.item(0), permitted)).isFalse();
    assertThat(List.of(twoRows, classes, line)).noneMatch(item -> joins(item, item));
  }

  @Test
  void dropsAnAnswerThatIsUnconfirmedOrLacksARowForEachItem() throws Exception {
    Block block = blockOf(4);
    ModelInferResponse.Builder otherRows = answerTo(block);
    otherRows.getOutputsBuilder(0).setShape(0, 2).setShape(1, 4);

    assertThat(
            List.of(
                answerTo(block).removeParameters(InferRows.INDEPENDENT),
                answerTo(block).setRawOutputContents(0, ByteString.EMPTY),
                otherRows))
        .allMatch(answer -> block.split(answer.build().toByteArray()).isEmpty());
  }

  @Test
  void cutsAnOutputOfTextsBetweenItsRows() throws Exception {
    Block block = blockOf(2);
    ModelInferResponse.Builder whole = answerTo(block);
    whole.getOutputsBuilder(0).setDatatype("BYTES");
    String first = "\1\0\0\0a\0\0\0\0";
    String second = "\3\0\0\0bcd\1\0\0\0e";
    whole.setRawOutputContents(0, ByteString.copyFromUtf8(first + second));

    List<byte[]> answers = block.split(whole.build().toByteArray()).orElseThrow();

    assertThat(Row.ofResponse(answers.get(0)).contents())
        .containsExactly(ByteString.copyFromUtf8(first));
    assertThat(Row.ofResponse(answers.get(1)).contents())
        .containsExactly(ByteString.copyFromUtf8(second));
  }

  @Test
  void marksOnlyTheTextThatWasCut() throws Exception {
    Block block = blockOf(3);
    ModelInferResponse.Builder whole = answerTo(block);
    Truncation.mark(whole, List.of(1), 256);
    ModelInferResponse.Builder cut = RowModel.answer(item(1), 2).orElseThrow().toBuilder();
    Truncation.mark(cut, List.of(0), 256);

    List<byte[]> answers = block.split(whole.build().toByteArray()).orElseThrow();

    assertThat(ModelInferResponse.parseFrom(answers.get(1))).isEqualTo(cut.build());
    assertThat(ModelInferResponse.parseFrom(answers.get(2)))
        .isEqualTo(RowModel.answer(item(2), 2).orElseThrow());
  }

  @Test
  void aRequestHoldsWhatItsModelAnswersInMillisecondsAndAMegabyte() throws Exception {
    Job job = new Job(SPEC, 1_000_000, 0, 256);
    BlockPace pace = new BlockPace();
    ModelInferResponse answer = RowModel.answer(item(0), 1).orElseThrow();
    assertThat(pace.mostItems(job)).isOne();

    pace.onAnswer(job, 1, answer.toByteArray());
    assertThat(pace.mostItems(job)).isEqualTo(256);

    pace.onAnswer(job, 256, InferenceCodec.withRunTime(answer, 1_280_000_000L).toByteArray());
    assertThat(pace.mostItems(job)).isEqualTo(4);

    pace.onAnswer(job, 1, RowModel.answer(item(0), 100_000).orElseThrow().toByteArray());
    assertThat(pace.mostItems(job)).isEqualTo(2);
  }

  @Test
  void blocksLeaveAJobAHundredSlicesAndFitTheirModelsBytes() {
    BlockSize size = new BlockSize(() -> new BlockLimit(256, 8_000));

    assertThat(size.items(1_199, 1_199)).isOne();
    assertThat(size.items(6_000, 6_000)).isEqualTo(10);
    assertThat(size.items(1_000_000, 1_000_000)).isEqualTo(256);
    assertThat(size.items(1_000_000, 1_000_000_000)).isEqualTo(8);
    assertThat(size.items(10_000, 1_000_000_000)).isOne();
  }

  @Test
  void theErrorsOfTheLargestSliceFitARecordOfTheStoresLog() throws Exception {
    Slice slice = new Slice(SPEC.id(), 0, 0, Job.MAX_SLICE_BLOCKS * Job.MAX_BLOCK_ITEMS);
    ResultBuffer buffer = new ResultBuffer(slice, (item, content) -> Digest.sha256(content));
    for (int item = 0; item < slice.count(); item++) {
      buffer.addError(item, item % 10 + "é".repeat(1_000));
    }

    assertThat(buffer.toStore().get(0).error()).hasSize(500);
    assertThat(SliceResults.encode(buffer.toStore()).length + ResultBuffer.PACK_BYTES)
        .isLessThan(6 << 20);
  }
}
