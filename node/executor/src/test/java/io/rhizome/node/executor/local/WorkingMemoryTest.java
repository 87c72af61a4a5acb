// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Patience;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.TensorSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WorkingMemoryTest {
  private static final long LARGE = WorkingMemory.LARGE_BYTES;

  private final BlockingQueue<Integer> waiting = new LinkedBlockingQueue<>();
  private final WorkingMemory memory = new WorkingMemory(waiting::add);

  private String run(long bytes, WorkingMemory.Call<String> call) {
    try {
      return memory.run(bytes, bytes, StopSignal.never(), call);
    } catch (InferenceException e) {
      return e.code().name();
    }
  }

  private static long estimateMib(String input, long attentionBytes, long modelBytes) {
    TensorSpec spec = TensorSpec.parse(input);
    List<Tensor> inputs = List.of(Tensors.zeros(spec, spec.shape()));
    return WorkingMemory.estimate(inputs, attentionBytes, modelBytes, Double.POSITIVE_INFINITY)
        >> 20;
  }

  @Test
  void aStepOfADecoderComputesOnlyItsNewTokens() {
    List<Tensor> inputs =
        Stream.of("input_ids:INT64[1,1]", "attention_mask:INT64[1,4096]")
            .map(TensorSpec::parse)
            .map(spec -> Tensors.zeros(spec, spec.shape()))
            .toList();

    assertThat(WorkingMemory.estimate(inputs, 0, LARGE, 0)).isBetween(96L * 4_096, 1L << 20);
  }

  @Test
  void estimatesACallByTheKindAndSizeOfItsInputs() {
    assertThat(estimateMib("attention_mask:INT64[1,512]", 8 << 20, LARGE)).isEqualTo(16 + 8);
    assertThat(estimateMib("attention_mask:INT64[2,512]", 0, LARGE)).isEqualTo(2 * (16 + 24));
    assertThat(estimateMib("pixels:FP32[1,1,512,512]", 0, LARGE)).isEqualTo(48);
    assertThat(estimateMib("pixels:UINT8[1,512,512,3]", 0, LARGE)).isEqualTo(48);
    assertThat(estimateMib("input_values:FP32[1,262144]", 0, LARGE)).isEqualTo(300);
    assertThat(estimateMib("rows:FP32[512,512]", 0, LARGE)).isEqualTo(3);
    assertThat(estimateMib("pixels:FP32[1,1,512,512]", 0, 100)).as("no weights").isEqualTo(3);
  }

  @Test
  void waitingCallsAreReportedBoundedAndRunInOrder() throws Exception {
    CompletableFuture<String> gate = new CompletableFuture<>();
    List<Integer> order = new CopyOnWriteArrayList<>();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i <= WorkingMemory.MAX_WAITING; i++) {
      int number = i;
      Thread thread =
          new Thread(() ->
              run(
                  LARGE,
                  () -> {
                    order.add(number);
                    return gate.join();
                  }));
      thread.start();
      threads.add(thread);
      assertThat(waiting.poll(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isEqualTo(i);
    }

    assertThat(run(LARGE, () -> "ran")).isEqualTo("OVERLOADED");
    gate.complete("ran");
    for (Thread thread : threads) {
      thread.join();
    }

    assertThat(order).hasSameSizeAs(threads).isSorted();
    assertThat(waiting).last().isEqualTo(0);
  }

  @Test
  void theLayersOfALightModelBoundItsEstimate() {
    assertThat(imageMib("pixels:FP32[1,1,512,512]", 20)).isEqualTo(1 + 5);
    assertThat(imageMib("pixels:FP32[1,1,512,512]", 1_000)).isEqualTo(48);
    assertThat(imageMib("pixels:FP32[1,1,1,262144]", 20)).as("one line").isEqualTo(48);
  }

  private static long imageMib(String input, double layerBytesPerPixel) {
    TensorSpec spec = TensorSpec.parse(input);
    List<Tensor> inputs = List.of(Tensors.zeros(spec, spec.shape()));
    return WorkingMemory.estimate(inputs, 0, LARGE, layerBytesPerPixel) >> 20;
  }
}
