// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.id;
import static io.rhizome.node.executor.ModelFixtures.manifest;
import static io.rhizome.node.executor.ModelFixtures.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.Executor.Call;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.Executor.Inference;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.RecordingListener;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Requests that run in one call of their model. */
class SharedCallTest {
  private static final long MILLI = 1_000_000;
  private static final Digest MODEL = id("doubler");

  /** Doubles each row; a call costs {@code callNanos}, and a row {@code rowNanos}. */
  private final class Doubler implements Backend {
    final List<Integer> calls = Collections.synchronizedList(new ArrayList<>());
    private final long callNanos;
    private final long rowNanos;
    Runnable beforeFailure = () -> {};

    Doubler(long callNanos, long rowNanos) {
      this.callNanos = callNanos;
      this.rowNanos = rowNanos;
    }

    @Override
    public String name() {
      return "doubler";
    }

    @Override
    public LoadedModel load(Manifest manifest, Path directory, Device device) {
      return inputs -> {
        float[] values = floats(inputs.get(0));
        calls.add(values.length);
        clocks.compute(callNanos + rowNanos * values.length);
        for (int i = 0; i < values.length; i++) {
          if (values[i] == 13) {
            beforeFailure.run();
            throw new InferenceException(Code.MODEL_FAILED, "unlucky");
          }
          values[i] *= 2;
        }
        return List.of(floats("y", inputs.get(0).shape(), values));
      };
    }
  }

  private final SteppedClocks clocks = new SteppedClocks();
  private LocalExecutor executor = clocks.start(new ExecutorConfig(1, 100));

  private Doubler load(long callNanos, long rowNanos, String inputs) throws Exception {
    Doubler engine = new Doubler(callNanos, rowNanos);
    executor.close();
    executor = clocks.start(new ExecutorConfig(1, 100), engine);
    await(
        executor.load(
            MODEL, manifest("doubler", "", inputs, "y:FP32[-1,-1]"), Path.of("."), Device.CPU));
    engine.calls.clear();
    return engine;
  }

  @AfterEach
  void close() {
    executor.close();
  }

  private static Inference rows(float... values) {
    return request(MODEL, floats("x", List.of((long) values.length, 1L), values));
  }

  private List<RecordingListener> together(Inference... requests) {
    List<RecordingListener> answers = new ArrayList<>();
    List<Call> calls = new ArrayList<>();
    for (Inference request : requests) {
      answers.add(new RecordingListener());
      calls.add(new Call(request, answers.get(answers.size() - 1)));
    }
    assertThat(executor.inferTogether(calls)).hasSameSizeAs(calls);
    return answers;
  }

  @Test
  void eachRequestGetsItsOwnRows() throws Exception {
    Doubler engine = load(4 * MILLI, 0, "x:FP32[-1,1]");

    List<RecordingListener> answers = together(rows(1), rows(2, 3), rows(4));

    assertThat(floats(answers.get(0).outputs().get(0))).containsExactly(2);
    assertThat(floats(answers.get(1).outputs().get(0))).containsExactly(4, 6);
    assertThat(answers.get(1).outputs().get(0).shape()).containsExactly(2L, 1L);
    assertThat(floats(answers.get(2).outputs().get(0))).containsExactly(8);
    assertThat(engine.calls).containsExactly(4);
  }

  @Test
  void aRequestThatFailsDoesNotFailTheOthers() throws Exception {
    load(4 * MILLI, 0, "x:FP32[-1,1]");

    List<RecordingListener> answers = together(rows(1), rows(13), rows(3));

    assertThat(floats(answers.get(0).outputs().get(0))).containsExactly(2);
    assertThat(answers.get(1).failure()).hasMessage("unlucky");
    assertThat(floats(answers.get(2).outputs().get(0))).containsExactly(6);
  }

  @Test
  void anErrorOfTheEngineEndsAllRequests() throws Exception {
    load(4 * MILLI, 0, "x:FP32[-1,1]").beforeFailure =
        () -> {
          throw new StackOverflowError();
        };

    List<RecordingListener> answers = together(rows(1), rows(13));

    assertThat(floats(answers.get(0).outputs().get(0))).containsExactly(2);
    assertThat(answers.get(1).failure().code()).isEqualTo(Code.MODEL_FAILED);
  }

  @Test
  void aRequestThatIsCancelledInACallThatFailsDoesNotRunAgain() throws Exception {
    Doubler engine = load(4 * MILLI, 0, "x:FP32[-1,1]");
    CompletableFuture<List<Cancellable>> started = new CompletableFuture<>();
    engine.beforeFailure = () -> started.join().get(1).cancel();
    RecordingListener unlucky = new RecordingListener();
    RecordingListener cancelled = new RecordingListener();

    started.complete(
        executor.inferTogether(
            List.of(new Call(rows(13), unlucky), new Call(rows(1, 2), cancelled))));

    assertThat(cancelled.failure().code()).isEqualTo(Code.CANCELLED);
    assertThat(unlucky.failure()).hasMessage("unlucky");
    assertThat(engine.calls).containsExactly(3, 1);
  }

  @Test
  void aRequestWhoseDeadlinePassedIsLeftOut() throws Exception {
    Doubler engine = load(4 * MILLI, 0, "x:FP32[-1,1]");
    Inference late = new Inference(MODEL, rows(5).inputs(), List.of(), clocks.nowNanos() - 1);

    List<RecordingListener> answers = together(rows(1), late, rows(3));

    assertThat(answers.get(1).failure().code()).isEqualTo(Code.DEADLINE_EXCEEDED);
    assertThat(floats(answers.get(2).outputs().get(0))).containsExactly(6);
    assertThat(engine.calls).containsExactly(2);
  }

  @Test
  void theTrialRunEnablesBatchingOnlyIfItIsFaster() throws Exception {
    load(4 * MILLI, MILLI / 10, "x:FP32[-1,1]");
    assertThat(executor.batch(rows(1)).orElseThrow().mostRows()).isGreaterThanOrEqualTo(8);

    load(0, 2 * MILLI, "x:FP32[-1,1]");
    assertThat(executor.batch(rows(1))).as("the time grows with the rows").isEmpty();
  }

  @Test
  void onlyRequestsWithEqualRowShapesCanShareABatch() throws Exception {
    load(4 * MILLI, 0, "x:FP32[-1,-1]");

    Object kind = executor.batch(rows(1)).orElseThrow().kind();
    assertThat(executor.batch(rows(1, 2)).orElseThrow().kind()).isEqualTo(kind);
    Inference wide = request(MODEL, floats("x", List.of(1L, 2L), 1, 2));
    assertThat(executor.batch(wide).orElseThrow().kind()).isNotEqualTo(kind);
  }

  @Test
  void aRequestWhoseInputsDifferInTheirRowsRunsAlone() throws Exception {
    load(4 * MILLI, 0, "x:FP32[-1,1] y:FP32[-1,1]");
    Tensor pair = floats("x", List.of(2L, 1L), 1, 2);

    assertThat(executor.batch(request(MODEL, pair, floats("y", List.of(2L, 1L), 3, 4))))
        .isPresent();
    assertThat(executor.batch(request(MODEL, pair, floats("y", List.of(1L, 1L), 3)))).isEmpty();
  }

  @Test
  void aModelOfAFixedBatchSizeRunsRequestsAlone() throws Exception {
    load(4 * MILLI, 0, "x:FP32[1,1]");

    assertThat(executor.batch(rows(1))).isEmpty();
  }
}
