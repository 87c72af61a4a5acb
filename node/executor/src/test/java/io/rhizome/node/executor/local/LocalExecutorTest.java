// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.infer;
import static io.rhizome.node.executor.ModelFixtures.request;
import static io.rhizome.node.executor.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.Executor.Inference;
import io.rhizome.node.executor.Executor.Responses;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.ModelFixtures;
import io.rhizome.node.executor.Patience;
import io.rhizome.node.executor.RecordingListener;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.EchoBackend;
import io.rhizome.node.executor.backend.TimerBackend;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LocalExecutorTest {
  private static final Digest ID = ModelFixtures.id("gate");
  private static final Path NOWHERE = Path.of(".");

  private final GateBackend gate = new GateBackend();
  private final SteppedClocks clocks = new SteppedClocks();
  private LocalExecutor executor;

  @BeforeEach
  void loadTheGate() throws Exception {
    executor =
        withGate(
            clocks.start(new ExecutorConfig(1, 2), gate, new EchoBackend(), new TimerBackend()));
  }

  private static LocalExecutor withGate(LocalExecutor started) throws Exception {
    await(started.load(ID, GateBackend.MANIFEST, NOWHERE, Device.CPU));
    return started;
  }

  @AfterEach
  void close() {
    gate.open(1000);
    executor.close();
  }

  private static Inference x(float value) {
    return request(ID, floats("x", List.of(1L), value));
  }

  private RecordingListener running(float value) throws InterruptedException {
    RecordingListener answer = infer(executor, x(value));
    gate.awaitRunning(1);
    return answer;
  }

  @Test
  void answersWithTheModelsOutputs() throws Exception {
    gate.open(1);
    List<Tensor> outputs = infer(executor, x(4)).outputs();
    assertThat(outputs).hasSize(1);
    assertThat(floats(outputs.get(0))).containsExactly(5);
  }

  @Test
  void namesItsEngines() {
    assertThat(executor.backends()).containsExactly("gate", "echo", "timer");
  }

  @Test
  void refusesAtOnceWhenTheQueueIsFull() throws Exception {
    RecordingListener running = running(1);
    List<RecordingListener> queued = List.of(infer(executor, x(2)), infer(executor, x(3)));
    RecordingListener refused = infer(executor, x(4));
    assertThat(refused.ends()).isEqualTo(1);
    assertThat(refused.failure().code()).isEqualTo(Code.OVERLOADED);
    assertThat(refused.failure()).hasMessageContaining("3 requests are in flight");
    gate.open(3);
    running.outputs();
    for (RecordingListener answer : queued) {
      answer.outputs();
    }
  }

  @Test
  void releasesTheSlotBeforeResponding() throws Exception {
    CountDownLatch seen = new CountDownLatch(1);
    RecordingListener answer = new RecordingListener();
    executor.infer(
        x(1),
        new Responses() {
          @Override
          public void onResponse(List<Tensor> outputs) {
            if (executor.inFlight() == 0) {
              seen.countDown();
            }
          }

          @Override
          public void onCompleted() {
            answer.onCompleted();
          }

          @Override
          public void onFailed(InferenceException failure) {
            answer.onFailed(failure);
          }
        });
    gate.open(1);
    assertThat(seen.await(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void doesNotRunARequestWhoseDeadlinePassedInTheQueue() throws Exception {
    Inference late = new Inference(ID, x(1).inputs(), List.of(), clocks.nowNanos() - 1);
    RecordingListener answer = infer(executor, late);
    assertThat(answer.failure().code()).isEqualTo(Code.DEADLINE_EXCEEDED);
    assertThat(gate.runs()).isZero();
  }

  @Test
  void failsARequestWhoseDeadlinePassesWhileItRuns() throws Exception {
    Inference tight = new Inference(ID, x(1).inputs(), List.of(), clocks.nowNanos() + 1);
    RecordingListener answer = infer(executor, tight);
    gate.awaitRunning(1);
    clocks.pass(1);
    gate.open(1);
    assertThat(answer.failure().code()).isEqualTo(Code.DEADLINE_EXCEEDED);
  }

  @Test
  void dropsQueuedWorkAtOnceWhenCancelled() throws Exception {
    RecordingListener first = running(1);
    RecordingListener queued = new RecordingListener();
    Cancellable handle = executor.infer(x(2), queued);
    assertThat(executor.inFlight()).isEqualTo(2);
    handle.cancel();
    assertThat(queued.ends()).isEqualTo(1);
    assertThat(queued.failure().code()).isEqualTo(Code.CANCELLED);
    assertThat(executor.inFlight()).isEqualTo(1);
    handle.cancel();
    gate.open(1);
    first.outputs();
    assertThat(queued.ends()).isEqualTo(1);
    assertThat(gate.runs()).isEqualTo(1);
  }

  @Test
  void discardsTheResultOfCancelledRunningWorkWhenItReturns() throws Exception {
    RecordingListener answer = new RecordingListener();
    Cancellable handle = executor.infer(x(1), answer);
    gate.awaitRunning(1);
    handle.cancel();
    assertThat(answer.ends()).isZero();
    assertThat(executor.inFlight()).isEqualTo(1);
    gate.open(1);
    assertThat(answer.failure().code()).isEqualTo(Code.CANCELLED);
    handle.cancel();
    assertThat(answer.ends()).isEqualTo(1);
  }

  @Test
  void completesEveryRequestExactlyOnceUnderRaces() throws Exception {
    LocalExecutor racing = withGate(new LocalExecutor(new ExecutorConfig(4, 16), List.of(gate)));
    gate.open(1_000_000);
    SplittableRandom random = new SplittableRandom(11);
    List<RecordingListener> answers = new ArrayList<>();
    List<Thread> cancellers = new ArrayList<>();
    for (int i = 0; i < 4000; i++) {
      RecordingListener answer = new RecordingListener();
      long deadline = random.nextInt(4) == 0 ? System.nanoTime() + random.nextInt(50_000) : 0;
      Inference request =
          deadline == 0 ? x(i) : new Inference(ID, x(i).inputs(), List.of(), deadline);
      Cancellable handle = racing.infer(request, answer);
      answers.add(answer);
      if (random.nextInt(8) == 0) {
        Thread canceller = new Thread(handle::cancel);
        canceller.start();
        cancellers.add(canceller);
      } else if (random.nextInt(4) == 0) {
        handle.cancel();
      }
      if (i == 3500) {
        Thread closer = new Thread(racing::close);
        closer.start();
        cancellers.add(closer);
      }
    }
    for (Thread thread : cancellers) {
      thread.join(Patience.LIMIT.toMillis());
    }
    racing.close();
    assertThat(answers).allSatisfy(answer -> assertThat(answer.ends()).isEqualTo(1));
    assertThat(racing.inFlight()).isZero();
    assertThat(gate.freed()).isTrue();
  }

  @Test
  void keepsItsWorkerWhenACallbackThrows() throws Exception {
    gate.open(2);
    executor.infer(
        x(1),
        new Responses() {
          @Override
          public void onResponse(List<Tensor> outputs) {
            throw new IllegalStateException("callback of a test");
          }

          @Override
          public void onCompleted() {
            throw new IllegalStateException("callback of a test");
          }

          @Override
          public void onFailed(InferenceException failure) {
            throw new IllegalStateException("callback of a test");
          }
        });
    assertThat(infer(executor, x(2)).outputs()).hasSize(1);
  }

  @Test
  void reportsAnEngineThatBreaks() throws Exception {
    gate.open(1);
    assertThat(infer(executor, x(13)).failure())
        .hasMessageContaining("unlucky")
        .extracting(InferenceException::code)
        .isEqualTo(Code.MODEL_FAILED);
  }

  @Test
  void unloadsOnceItsRequestsHaveEnded() throws Exception {
    RecordingListener running = running(1);
    RecordingListener queued = infer(executor, x(2));
    CompletionStage<Void> unloaded = executor.unload(ID);
    assertThat(infer(executor, x(3)).failure().code()).isEqualTo(Code.NOT_LOADED);
    assertThat(unloaded.toCompletableFuture()).isNotDone();
    assertThat(gate.freed()).isFalse();
    gate.open(2);
    running.outputs();
    queued.outputs();
    await(unloaded);
    assertThat(gate.freed()).isTrue();
  }

  @Test
  void loadAndUnloadAreIdempotent() {
    assertThat(executor.load(ID, GateBackend.MANIFEST, NOWHERE, Device.CPU).toCompletableFuture())
        .isDone();
    assertThat(executor.unload(ModelFixtures.id("other")).toCompletableFuture()).isDone();
  }

  @Test
  void anAbandonedLoadEndsItsTrialAndFreesTheModel() throws Exception {
    Digest id = ModelFixtures.id("rows");
    Manifest rows = ModelFixtures.manifest("gate", "", "x:FP32[-1]", "y:FP32[-1]");
    CompletionStage<Void> load = executor.load(id, rows, NOWHERE, Device.CPU);
    gate.awaitRunning(1);

    load.toCompletableFuture().cancel(true);
    CompletionStage<Void> unloaded = executor.unload(id);
    gate.open(1000);
    await(unloaded);

    assertThat(gate.freed()).isTrue();
    assertThat(gate.runs()).isEqualTo(1);
  }

  @Test
  void loadsAgainAfterAnUnload() throws Exception {
    await(executor.unload(ID));
    gate.open(2);
    await(executor.load(ID, GateBackend.MANIFEST, NOWHERE, Device.CPU));
    assertThat(infer(executor, x(1)).outputs()).hasSize(1);
  }

  @Test
  void refusesAnUnknownEngineByName() {
    var manifest = ModelFixtures.manifest("abacus", "", "x:FP32[1]", "y:FP32[1]");
    assertThatThrownBy(
            () -> await(executor.load(ModelFixtures.id("a"), manifest, NOWHERE, Device.CPU)))
        .hasMessage("unknown engine 'abacus'; this node has [gate, echo, timer]")
        .extracting(e -> ((InferenceException) e).code())
        .isEqualTo(Code.LOCAL_FAULT);
  }

  @Test
  void closingFailsQueuedRequestsAndFinishesRunningOnes() throws Exception {
    RecordingListener running = running(1);
    RecordingListener queued = infer(executor, x(2));
    Thread closer = new Thread(executor::close);
    closer.start();
    assertThat(queued.failure().code()).isEqualTo(Code.CLOSED);
    assertThat(running.ends()).isZero();
    gate.open(1);
    running.outputs();
    closer.join(Patience.LIMIT.toMillis());
    assertThat(gate.freed()).isTrue();
    assertThat(infer(executor, x(3)).failure().code()).isEqualTo(Code.CLOSED);
    assertThatThrownBy(() ->
            await(executor.load(ModelFixtures.id("b"), GateBackend.MANIFEST, NOWHERE, Device.CPU)))
        .extracting(e -> ((InferenceException) e).code())
        .isEqualTo(Code.CLOSED);
  }
}
