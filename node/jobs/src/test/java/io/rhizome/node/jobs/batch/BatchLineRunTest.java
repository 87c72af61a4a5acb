// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.jobs.site.ItemRunner.Failed;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.serving.api.json.BatchLine;
import io.rhizome.node.serving.response.StreamHandle;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BatchLineRunTest {
  private static final BatchLine LINE = new BatchLine("a", "/v1/completions", new byte[0]);

  private final BatchLineRun run = new BatchLineRun(LINE, "m", 5);

  @Test
  void keepsAnAnswerWithItsStatus() {
    answer(200, "12", "345");

    byte[] expected =
        LINE.answer("m", AnsweringModel.of(Map.of()), 200, bytes("12345")).toByteArray();
    assertThat(run.outcome.join())
        .isInstanceOfSatisfying(
            Answered.class, answered -> assertThat(answered.answer()).isEqualTo(expected));
  }

  @Test
  void takesTheRunTimeFromTheNodeOfTheEngine() {
    run.onHead(200, Map.of(BatchLineRun.ENGINE_MICROS, "7"));
    run.onCompleted();

    assertThat(((Answered) run.outcome.join()).runNanos()).isEqualTo(7_000);
  }

  @Test
  void failsWithTheErrorOfAnEngine() {
    answer(400, "no");

    assertThat(run.outcome).isCompletedWithValue(new Failed("the engine answered 400: no"));
  }

  @Test
  void endsTheCallOnceAnAnswerIsTooLong() {
    int[] cancelled = {0};
    run.read(
        new StreamHandle() {
          @Override
          public void request(int chunks) {}

          @Override
          public void cancel() {
            cancelled[0]++;
          }
        });

    answer(200, "123", "456");

    assertThat(run.outcome).isCompletedWithValue(new Failed("the response has more than 5 bytes"));
    assertThat(cancelled[0]).isEqualTo(1);
  }

  private void answer(int status, String... chunks) {
    run.onHead(status, Map.of());
    for (String chunk : chunks) {
      run.onChunk(bytes(chunk));
    }
    run.onCompleted();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
