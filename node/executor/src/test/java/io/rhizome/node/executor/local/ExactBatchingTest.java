// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static io.rhizome.node.executor.ModelFixtures.DEPLOYED;
import static io.rhizome.node.executor.ModelFixtures.RESOURCES;
import static io.rhizome.node.executor.ModelFixtures.await;
import static io.rhizome.node.executor.ModelFixtures.floats;
import static io.rhizome.node.executor.ModelFixtures.id;
import static io.rhizome.node.executor.ModelFixtures.manifest;
import static io.rhizome.node.executor.ModelFixtures.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.Executor.Call;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.RecordingListener;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.backend.OnnxBackend;
import io.rhizome.node.executor.backend.TorchBackend;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.store.Datatype;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the answers to concurrent requests with those of the model called directly. */
class ExactBatchingTest {
  private static final long SEED = 7;
  private static final int GROUPS = 6;
  private static final int CLIENTS = 8;
  private static final Digest MODEL = id("m");
  private static final String MIXES = "depends on the other rows";

  private final SteppedClocks clocks = new SteppedClocks();
  private final AtomicInteger calls = new AtomicInteger();
  private final LocalExecutor executor = clocks.start(new ExecutorConfig(2, 100), new FlatRate());
  private volatile LoadedModel direct = inputs -> inputs;
  private volatile StopSignal latestStop = StopSignal.never();

  /** Runs {@link #direct}. All calls take equally long, so the largest batch is the fastest. */
  private final class FlatRate implements Backend {
    @Override
    public String name() {
      return "flat";
    }

    @Override
    public LoadedModel load(Manifest manifest, Path directory, Device device) {
      return new LoadedModel() {
        @Override
        public List<Tensor> run(List<Tensor> inputs) throws InferenceException {
          return run(inputs, StopSignal.never());
        }

        @Override
        public List<Tensor> run(List<Tensor> inputs, StopSignal stop) throws InferenceException {
          calls.incrementAndGet();
          clocks.compute(1_000_000);
          latestStop = stop;
          return direct.run(inputs);
        }
      };
    }
  }

  @AfterEach
  void close() {
    executor.close();
    direct.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"digits.onnx", "digits.pt"})
  void joinsRequestsForDigits(String file) throws Exception {
    Assumptions.assumeTrue(file.endsWith(".onnx") || OS.LINUX.isCurrentOs(), "needs libtorch");
    Manifest manifest = manifest("flat", file, "pixels:FP32[-1,1,8,8]", "logits:FP32[-1,10]");
    open(file.endsWith(".pt") ? new TorchBackend() : new OnnxBackend(null), manifest, DEPLOYED);

    assertJoined(manifest);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "dense:FP32[-1,4]",
        "label:INT64[-1,1] shares:FP32[-1,4]",
        "half:FP16[-1,4]",
        "text:BYTES[-1,4]"
      })
  void joinsRequestsIfRowsAreIndependent(String outputs) throws Exception {
    assertJoined(openRows(outputs));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "lstm",
        "sums",
        "backwards",
        "centred",
        "faint",
        "quantized",
        "counted",
        "crowded",
        "rescaled",
        "shifted"
      })
  void runsRequestsAloneIfOneOutputMixesRows(String output) throws Exception {
    assertAlone(openRows("dense:FP32[-1,4] " + output + ":FP32[-1,4]"), output + "' " + MIXES);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          above:BOOL[-1,4]                  | depends on the other rows
          dense:FP32[-1,4] alarm:BOOL[-1,4] | output 'alarm' was the same for all test inputs
          total:FP32[-1,4]                  | has shape [1, 4] for 2 rows
          total:FP32[1,4]                   | is not -1
          """)
  void saysWhyRequestsRunAlone(String outputs, String reason) throws Exception {
    assertAlone(openRows(outputs), reason);
  }

  @Test
  void doesNotBatchARandomModel() throws Exception {
    assertThat(load(openRows("noisy:FP32[-1,4]")).describe()).startsWith("off").contains("random");
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "BYTES")
  void findsALeakFromASecondInputOfAnyType(Datatype type) throws Exception {
    String second = "x:" + type + "[-1,-1]";
    Manifest manifest = manifest("flat", "", "w:FP32[-1] " + second, second);
    direct = inputs -> List.of(inputs.get(1));
    assertJoined(manifest);

    direct = inputs -> List.of(withFirstRowEverywhere(inputs.get(1)));
    assertThat(load(id("leaky"), manifest).describe()).startsWith("off").contains(MIXES);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 32})
  void findsALeakThatNeedsACertainRowLength(long length) throws Exception {
    direct =
        inputs ->
            inputs.get(0).shape().get(1) == length
                ? List.of(withFirstRowEverywhere(inputs.get(0)))
                : inputs;

    assertAlone(manifest("flat", "", "x:FP32[-1,-1]", "x:FP32[-1,-1]"), MIXES);
  }

  @ParameterizedTest
  @CsvSource({"0, off: the model refuses", "1, on"})
  void narrowsTheValuesThatAModelRefuses(int largest, String verdict) throws Exception {
    direct =
        inputs -> {
          for (float value : floats(inputs.get(0))) {
            if (value < 0 || value > largest) {
              throw new InferenceException(Code.MODEL_FAILED, "out of range");
            }
          }
          return inputs;
        };

    assertThat(load(identity(Map.of())).describe()).startsWith(verdict);
  }

  @Test
  void stopsATrialCallThatDoesNotEnd() throws Exception {
    direct =
        inputs -> {
          if (floats(inputs.get(0))[0] < 0) {
            clocks.compute(3_600_000_000_000L);
            latestStop.check();
            throw new IllegalStateException("the call still runs after an hour");
          }
          return inputs;
        };

    assertThat(load(identity(Map.of())).describe()).startsWith("off: the model is too slow");
  }

  @Test
  void doesNotBatchStrings() throws Exception {
    assertThat(load(manifest("flat", "", "x:BYTES[-1]", "x:BYTES[-1]")).describe())
        .startsWith("off: input 'x' holds strings");
  }

  @ParameterizedTest
  @CsvSource({
    "batching, false, batching=false",
    "max_batch_size, 0, max_batch_size=0",
    "batching, no, must be true or false",
    "max_batch_size, -1, must be from 0"
  })
  void aParameterTurnsBatchingOffAtTheNextLoad(String name, String value, String reason)
      throws Exception {
    assertJoined(identity(Map.of()));
    await(executor.unload(MODEL));

    assertAlone(identity(Map.of(name, value)), reason);
  }

  @Test
  void parametersLimitBatchesButCannotForceThem() throws Exception {
    Manifest manifest = identity(Map.of("batching", "true", "max_batch_size", "5"));
    assertThat(load(id("sound"), manifest).mostRows()).isEqualTo(5);

    direct = inputs -> List.of(withFirstRowEverywhere(inputs.get(0)));
    assertAlone(manifest, MIXES);
  }

  private static Manifest identity(Map<String, String> parameters) {
    return manifest("flat", "", "x:FP32[-1,2]", "x:FP32[-1,2]", parameters);
  }

  private static Tensor withFirstRowEverywhere(Tensor tensor) {
    ByteBuffer data = ByteBuffer.allocate(tensor.data().remaining());
    while (data.hasRemaining()) {
      data.put(tensor.data().slice(0, data.capacity() / tensor.shape().get(0).intValue()));
    }
    return new Tensor(tensor.name(), tensor.datatype(), tensor.shape(), data.flip());
  }

  private Manifest openRows(String outputs) throws Exception {
    Manifest manifest = manifest("flat", "rows.onnx", "x:FP32[-1,4]", outputs);
    open(new OnnxBackend(null), manifest, RESOURCES);
    return manifest;
  }

  private void open(Backend backend, Manifest manifest, Path directory) throws Exception {
    backend.start();
    direct = backend.load(manifest, directory, Device.CPU);
  }

  private Batching load(Manifest manifest) throws Exception {
    return load(MODEL, manifest);
  }

  private Batching load(Digest id, Manifest manifest) throws Exception {
    await(executor.load(id, manifest, RESOURCES, Device.CPU));
    calls.set(0);
    return executor.batching(id).orElseThrow();
  }

  private void assertJoined(Manifest manifest) throws Exception {
    assertThat(load(manifest).describe()).startsWith("on, up to 32 rows");
    assertOwnAnswers(manifest, true);
    assertThat(calls).hasValue(GROUPS);
  }

  private void assertAlone(Manifest manifest, String reason) throws Exception {
    assertThat(load(manifest).describe()).startsWith("off").contains(reason);
    assertOwnAnswers(manifest, false);
    assertThat(calls).hasValue(GROUPS * CLIENTS);
  }

  private void assertOwnAnswers(Manifest manifest, boolean joined) throws Exception {
    SplittableRandom random = new SplittableRandom(SEED);
    List<Call> sent = new ArrayList<>();
    for (int group = 0; group < GROUPS; group++) {
      for (int client = 0; client < CLIENTS; client++) {
        sent.add(randomCall(manifest, group + 1, random));
      }
      assertThat(executor.inferTogether(sent.subList(group * CLIENTS, sent.size())))
          .hasSize(CLIENTS);
    }
    for (Call call : sent) {
      assertThat(executor.batch(call.request()).isPresent()).isEqualTo(joined);
      assertThat(((RecordingListener) call.responses()).outputs())
          .as("seed %d", SEED)
          .zipSatisfy(
              direct.run(call.request().inputs()),
              (answer, own) -> assertSame(answer, own, joined));
    }
  }

  private static Call randomCall(Manifest manifest, int length, SplittableRandom random) {
    int rows = random.nextInt(1, 5);
    TrialValues values = random.nextBoolean() ? TrialValues.UNIT : TrialValues.NEGATIVE;
    Tensor[] inputs =
        manifest.inputs().stream()
            .map(spec -> values.draw(spec, Tensors.shape(spec, rows, length), random))
            .toArray(Tensor[]::new);
    return new Call(request(MODEL, inputs), new RecordingListener());
  }

  private static void assertSame(Tensor answer, Tensor own, boolean mayRound) {
    if (mayRound && own.datatype() == Datatype.FP32) {
      assertThat(answer.shape()).isEqualTo(own.shape());
      assertThat(floats(answer)).containsExactly(floats(own), within(1e-3f));
    } else {
      assertThat(answer).isEqualTo(own);
    }
  }
}
