// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.runtime.WorkerThread;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class IdleWarmUpTest {
  private final List<ReadyModel> loaded = new ArrayList<>();
  private final Queue<WorkerThread.Work> threads = new ArrayDeque<>();
  private final Map<Route, Integer> sent = new EnumMap<>(Route.class);
  private final IdleWarmUp warmUp =
      new IdleWarmUp(fake(ReadyModels.class), fake(Executor.class), new FakeNode());
  private int modelCalls;
  private int openStandIns;
  private long nowNanos;
  private long busyUntilNanos;
  private long nanosPerRequest = Long.MAX_VALUE;

  /** Answers the calls that the warm-up makes to the store and to the executor. */
  private <T> T fake(Class<T> type) {
    return Reflection.newProxy(
        type,
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "resident" ->
                  loaded.stream()
                      .map(model ->
                          new Residency(
                              model.manifest().name(),
                              1,
                              model.id().toString(),
                              Residency.State.READY))
                      .toList();
              case "ready" ->
                  loaded.stream()
                      .filter(model -> model.manifest().name().equals(arguments[0]))
                      .findFirst();
              case "infer" -> {
                modelCalls++;
                ((Executor.Responses) arguments[1]).onCompleted();
                yield (Executor.Cancellable) () -> {};
              }
              case "parts" -> 1L;
              default -> Optional.empty();
            });
  }

  private final class FakeNode implements IdleWarmUp.Port, IdleWarmUp.StandIns {
    @Override
    public void start(WorkerThread.Work work) {
      threads.add(work);
    }

    @Override
    public IdleWarmUp.StandIns openStandIns() {
      openStandIns++;
      return this;
    }

    @Override
    public void send(Route route, int number) {
      assertThat(isBusy()).isFalse();
      sent.merge(route, 1, Integer::sum);
    }

    @Override
    public void close() {
      openStandIns--;
    }

    @Override
    public boolean isBusy() {
      return nowNanos < busyUntilNanos;
    }

    @Override
    public long endedRequests() {
      return nowNanos / nanosPerRequest;
    }

    @Override
    public long nanos() {
      return nowNanos;
    }

    @Override
    public void pause(long nanos) {
      nowNanos += nanos;
    }
  }

  private void loadEmbedder(String name, String backend, String input) {
    List<TensorSpec> tensors = List.of(TensorSpec.parse("x:INT64[-1,-1]"));
    TaskSpec task =
        new TaskSpec(
            "feature-extraction",
            List.of(TensorSpec.parse(input + ":BYTES[-1]")),
            List.of(TensorSpec.parse("embedding:FP32[-1,4]")));
    Manifest manifest =
        new Manifest(
            name,
            1,
            backend,
            List.of(),
            tensors,
            tensors,
            new TreeMap<>(),
            List.of(),
            List.of(),
            task);
    loaded.add(new ReadyModel(Digest.sha256(name.getBytes(StandardCharsets.UTF_8)), manifest));
    warmUp.onModelsChanged();
  }

  @Test
  void warmsARouteOnceWhenTheNodeIsIdleAndThenKeepsNothing() throws InterruptedException {
    busyUntilNanos = TimeUnit.SECONDS.toNanos(3);
    loadEmbedder("a", "onnx", "text");
    threads.remove().run();
    loadEmbedder("b", "onnx", "text");

    assertThat(sent).containsExactly(Map.entry(Route.TASK, IdleWarmUp.REQUESTS));
    assertThat(modelCalls).isEqualTo(IdleWarmUp.MODEL_CALLS);
    assertThat(openStandIns).isZero();
    assertThat(threads).isEmpty();
  }

  @Test
  void sendsOnlyTheFirstRequestsBetweenThoseOfASteadyClient() throws InterruptedException {
    nanosPerRequest = TimeUnit.MILLISECONDS.toNanos(200);
    loadEmbedder("a", "onnx", "text");
    threads.remove().run();

    assertThat(sent).containsExactly(Map.entry(Route.TASK, IdleWarmUp.FIRST_REQUESTS + 1));
    assertThat(modelCalls).isEqualTo(IdleWarmUp.MODEL_CALLS);
  }

  @Test
  void givesUpOnANodeThatIsNeverIdle() throws InterruptedException {
    busyUntilNanos = Long.MAX_VALUE;
    loadEmbedder("a", "onnx", "text");
    threads.remove().run();

    assertThat(nowNanos).isEqualTo(IdleWarmUp.MAX_NANOS);
    assertThat(sent).isEmpty();
    assertThat(openStandIns).isZero();
  }

  @Test
  void startsNoThreadForAModelOfImagesOrInAnotherProcess() {
    loadEmbedder("a", "gguf", "text");
    loadEmbedder("b", "onnx", "image");

    assertThat(threads).isEmpty();
  }
}
