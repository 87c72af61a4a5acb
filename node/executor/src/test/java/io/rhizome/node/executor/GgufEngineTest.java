// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.devices.Device;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GgufEngineTest {
  @Test
  void givesEachParallelRequestTheWholeContext() throws Exception {
    GgufOptions options =
        GgufOptions.of(Map.of("context", "1024", "parallel", "3", "threads", "5"));

    assertThat(String.join(" ", GgufEngine.arguments(options, new Device(1))))
        .contains("--ctx-size 3072", "--parallel 3", "--threads 5", "--device CUDA1");
  }

  @Test
  void rejectsUnknownAndInvalidParameters() {
    assertThatThrownBy(() -> GgufOptions.validate(Map.of("ctx", "1")))
        .hasMessageContainingAll("'ctx'", "context");
    assertThatThrownBy(() -> GgufOptions.validate(Map.of("context", "8k")))
        .hasMessageContainingAll("'context'", "whole number", "'8k'");
  }

  @Test
  void isUnavailableWithoutTheProgram(@TempDir Path empty) {
    assertThat(new GgufEngine(empty.resolve("llama-server")).isAvailable()).isFalse();
  }

  @Test
  void reportsTheErrorOfAServerThatDoesNotStart() {
    List<String> command =
        List.of("sh", "-c", "echo loading; echo error: bad tensor; echo bye; exit 3");

    assertThatThrownBy(() -> LlamaSupervisor.start("m", command, 1))
        .hasMessageContaining("status 3: error: bad tensor");
  }

  @Test
  void doesNotBlameAnEarlierErrorForAKill() {
    List<String> command = List.of("sh", "-c", "echo error: earlier; kill -9 $$");

    assertThatThrownBy(() -> LlamaSupervisor.start("m", command, 1))
        .hasMessageContaining("was killed")
        .hasMessageNotContaining("earlier");
  }

  @Test
  void doublesTheRestartDelayUntilAServerStaysHealthy() {
    RestartBackoff backoff = new RestartBackoff();

    assertThat(Stream.generate(() -> backoff.nextDelayMillis(0)).limit(10))
        .startsWith(250L, 500L, 1_000L)
        .endsWith(60_000L, 60_000L);
    assertThat(backoff.nextDelayMillis(TimeUnit.MINUTES.toNanos(1))).isEqualTo(250);
  }
}
