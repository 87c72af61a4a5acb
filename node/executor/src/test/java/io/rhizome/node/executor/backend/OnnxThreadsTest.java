// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtLoggingLevel;
import ai.onnxruntime.OrtSession;
import io.rhizome.node.executor.ModelFixtures;
import io.rhizome.node.executor.Patience;
import java.nio.FloatBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Parks the threads of the real runtime. */
class OnnxThreadsTest {
  private static final Duration LIMIT = Duration.ofSeconds(Patience.LIMIT_SECONDS);

  @ParameterizedTest
  @ValueSource(ints = {2, 4, 16})
  void callsGetTheSameAnswerWhileThePoolIsParked(int count) throws Exception {
    AtomicInteger unclaimed = new AtomicInteger(count);
    try (OrtSession session = open(count)) {
      OnnxThreads threads = control(session, count, unclaimed);
      try {
        FloatBuffer alone = run(session, threads, count);
        for (int round = 0; round < 3; round++) {
          await()
              .atMost(LIMIT)
              .pollInterval(Duration.ofMillis(1))
              .untilAsserted(() -> {
                assertThat(run(session, threads, 1)).isEqualTo(alone);
                assertThat(threads.parkedThreads()).isEqualTo(count - 1);
              });
          assertThat(run(session, threads, 1)).isEqualTo(alone);
          assertThat(run(session, threads, count)).isEqualTo(alone);
          await().atMost(LIMIT).until(() -> threads.parkedThreads() == 0);
        }
        assertThat(run(session, threads, 1)).isEqualTo(alone);
      } finally {
        threads.close();
      }
    }
    assertThat(unclaimed).hasValue(count);
  }

  @Test
  void aPoolIsParkedWhileAnotherModelHasTheCores() throws Exception {
    try (OrtSession session = open(2)) {
      OnnxThreads threads = control(session, 2, new AtomicInteger(1));
      try {
        var _ = run(session, threads, 2);
        await().atMost(LIMIT).untilAsserted(() -> assertThat(threads.parkedThreads()).isEqualTo(1));
      } finally {
        threads.close();
      }
    }
  }

  private static OnnxThreads control(OrtSession session, int count, AtomicInteger unclaimed) {
    return new OnnxThreads(
        Objects.requireNonNull(OnnxNativeApi.INSTANCE), session, count, unclaimed);
  }

  private static OrtSession open(int threads) throws Exception {
    OrtEnvironment environment = new OnnxRuntime(null, null).start();
    try (OrtSession.SessionOptions options = new OrtSession.SessionOptions()) {
      options.setIntraOpNumThreads(threads);
      options.addConfigEntry("session.intra_op.spin_duration_us", "200");
      options.setSessionLogLevel(OrtLoggingLevel.ORT_LOGGING_LEVEL_FATAL);
      return environment.createSession(
          ModelFixtures.DEPLOYED.resolve("digits.onnx").toString(), options);
    }
  }

  private static FloatBuffer run(OrtSession session, OnnxThreads threads, int cores)
      throws Exception {
    threads.beginCall(cores);
    try (OnnxTensor pixels =
            OnnxTensor.createTensor(OrtEnvironment.getEnvironment(), new float[256][1][8][8]);
        OrtSession.Result result = session.run(Map.of("pixels", pixels))) {
      return ((OnnxTensor) result.get(0)).getFloatBuffer();
    } finally {
      threads.endCall();
    }
  }
}
