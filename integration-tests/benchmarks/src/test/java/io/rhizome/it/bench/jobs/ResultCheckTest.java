// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.v1.JobResult;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ResultCheckTest {
  /** Returns a result for {@code item} that contains the response to item {@code answered}. */
  private static JobResult result(int item, int answered) {
    ModelInferRequest request = TimerItems.request(answered);
    ByteString zeros = ByteString.copyFrom(new byte[request.getRawInputContents(0).size()]);
    return JobResult.newBuilder()
        .setItem(item)
        .setAnswer(ModelInferResponse.newBuilder().addRawOutputContents(zeros))
        .build();
  }

  private static ResultCounts counts(int items, List<JobResult> results) {
    ResultCheck check = new ResultCheck(items);
    results.forEach(check::add);
    return check.counts();
  }

  @Test
  void eachItemHasOneRightResult() {
    assertThat(counts(3, List.of(result(0, 0), result(1, 1), result(2, 2))))
        .isEqualTo(new ResultCounts(3, 0, 0));
  }

  @Test
  void missingAndFailedItemsAreLost() {
    JobResult error = JobResult.newBuilder().setItem(1).setError("no").build();
    assertThat(counts(3, List.of(result(0, 0), error))).isEqualTo(new ResultCounts(1, 0, 2));
  }

  @Test
  void theAnswerToAnotherItemIsLost() {
    assertThat(counts(2, List.of(result(0, 1), result(1, 1)))).isEqualTo(new ResultCounts(1, 0, 1));
  }

  @Test
  void repeatedAndUnknownItemsAreDuplicates() {
    assertThat(counts(2, List.of(result(0, 0), result(1, 1), result(1, 1), result(2, 2))))
        .isEqualTo(new ResultCounts(2, 2, 0));
  }

  @Test
  void countsAddUp() {
    assertThat(new ResultCounts(1, 2, 3).plus(new ResultCounts(10, 20, 30)))
        .isEqualTo(new ResultCounts(11, 22, 33));
  }

  @Test
  void itemsHaveOneToEightValues() {
    assertThat(TimerItems.request(0).getInputs(0).getShapeList()).containsExactly(1L);
    assertThat(TimerItems.request(7).getInputs(0).getShapeList()).containsExactly(8L);
    assertThat(TimerItems.request(8)).isEqualTo(TimerItems.request(0));
  }
}
