// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.engines.http.EngineAddress;
import io.rhizome.node.engines.probe.EngineKind;
import io.rhizome.node.engines.probe.EngineReport;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EngineForecasterTest {
  private static final long MILLI = 1_000_000;
  private static final EngineAddress ADDRESS = EngineAddress.parse("http://127.0.0.1:11434");

  @TempDir Path dir;
  private long nowNanos;
  private EngineForecaster forecaster = start(EngineForecaster.Learned.NOTHING);

  private EngineForecaster start(EngineForecaster.Learned earlier) {
    return new EngineForecaster(earlier, () -> nowNanos, () -> 0);
  }

  private static EngineModel model(String name, boolean loaded) {
    return new EngineModel(name, loaded, 0, false, false, 0);
  }

  /** Reports the models a and b of 1,000 and 2,000 bytes. */
  private void report(String loaded) {
    Map<String, EngineModelInfo> details = new TreeMap<>();
    for (String name : List.of("a", "b")) {
      details.put(
          name,
          EngineModelInfo.newBuilder()
              .setOwnName(name)
              .setLoaded(name.equals(loaded))
              .setTag("{\"size\":" + (name.equals("a") ? 1000 : 2000) + "}")
              .setRunning(name.equals(loaded) ? "{}" : "")
              .build());
    }
    forecaster.onReport(EngineReport.ready(EngineKind.OLLAMA, List.of(), details));
  }

  private ResponseListener send(EngineModel model) {
    FakeRequester requester = FakeRequester.ANONYMOUS.with(Prompt.of(20, List.of()));
    ResponseListener client =
        new ResponseListener() {
          @Override
          public void onHead(int status, Map<String, String> headers) {}

          @Override
          public void onChunk(byte[] bytes) {
            requester.stats().onChunk(bytes, nowNanos);
          }

          @Override
          public void onCompleted() {
            requester.stats().endStream();
          }

          @Override
          public void onFailed(ServingError failure) {
            requester.stats().endStream();
          }
        };
    return forecaster.follow(model, requester, client);
  }

  /** Streams ten tokens of 25 ms, after a second. */
  private void answer(ResponseListener answer) {
    nowNanos += 1_000 * MILLI;
    answer.onHead(200, Map.of());
    for (int i = 0; i < 9; i++) {
      answer.onChunk("{\"done\":false}\n".getBytes(StandardCharsets.UTF_8));
      nowNanos += 25 * MILLI;
    }
    answer.onChunk("{\"done\":true,\"eval_count\":10}\n".getBytes(StandardCharsets.UTF_8));
    answer.onCompleted();
  }

  @Test
  void countsAModelAsLoadedFromItsAnswerUntilTheNextProbes() {
    report("");
    answer(send(model("a", false)));
    assertThat(forecaster.isLoaded(model("a", false))).isTrue();
    nowNanos += 5_000 * MILLI;
    assertThat(forecaster.isLoaded(model("a", false))).isFalse();
  }

  @Test
  void learnsFromAStreamThatItsClientGaveUp() {
    report("a");
    ResponseListener answer = send(model("a", true));
    answer.onHead(200, Map.of());
    for (int i = 0; i < 11; i++) {
      nowNanos += 500 * MILLI;
      answer.onChunk("{}\n".getBytes(StandardCharsets.UTF_8));
    }
    answer.onFailed(new ServingError(ErrorCode.CANCELLED, "cancelled"));
    assertThat(forecaster.tokensPerSecond(model("a", true))).isEqualTo(2);
  }

  @Test
  void expectsALongLoadForAWhileAfterOneHasFailed() {
    report("");
    send(model("a", false))
        .onFailed(
            new ServingError(
                ErrorCode.UNAVAILABLE,
                "no memory",
                0,
                new ErrorResponse(500, Map.of(), new byte[0])));
    assertThat(forecaster.forecast(model("a", false), 0).loadNanos()).isEqualTo(300_000 * MILLI);
    nowNanos += 301_000 * MILLI;
    assertThat(forecaster.forecast(model("a", false), 0).loadNanos()).isZero();
  }

  @Test
  void timesNoAnswerThatAnotherEngineHasBegun() {
    report("a");
    FakeRequester requester = FakeRequester.ANONYMOUS.with(Prompt.of(20, List.of()));
    requester.stats().setContinued();
    answer(forecaster.follow(model("a", true), requester, new RecordedResponse()));
    requester.stats().onChunk("{\"eval_count\":10}\n".getBytes(StandardCharsets.UTF_8), nowNanos);
    requester.stats().endStream();

    assertThat(forecaster.tokensPerSecond(model("a", true))).isZero();
  }

  @Test
  void timesNoAnswerThatSharedTheEngine() {
    report("a");
    ResponseListener first = send(model("a", true));
    answer(send(model("a", true)));
    answer(first);
    assertThat(forecaster.tokensPerSecond(model("a", true))).isZero();
  }

  @Test
  void knowsThatALoadWouldInterruptAModelOnceItHasSeenTheRoom() {
    report("a");
    answer(send(model("b", false)));
    report("b");
    assertThat(forecaster.forecast(model("a", false), 0).interrupts()).isFalse();
    assertThat(forecaster.forecast(model("a", false), 0).reloadNanos()).isPositive();
    var _ = send(model("b", true));
    assertThat(forecaster.forecast(model("a", false), 0).interrupts()).isTrue();
  }

  @Test
  void remembersSpeedsAcrossARestartAndScalesThemToAnotherModel() {
    report("");
    answer(send(model("a", false)));
    new EngineSpeedFile(StateDirectory.open(dir)).save(Map.of(ADDRESS, forecaster.learned()));

    forecaster = start(new EngineSpeedFile(StateDirectory.open(dir)).of(ADDRESS));
    report("");
    assertThat(forecaster.tokensPerSecond(model("a", false))).isEqualTo(40);
    assertThat(forecaster.forecast(model("b", false), 0).tokenNanos()).isEqualTo(50 * MILLI);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "null",
        "{}",
        "[1]",
        "{\"engines\":{\"x\":null}}",
        "{\"engines\":{\"x\":{\"speeds\":{\"a\":null}}}}"
      })
  void startsAnewFromADamagedFile(String content) throws IOException {
    Files.writeString(dir.resolve("engine-speeds.json"), content);
    assertThat(new EngineSpeedFile(StateDirectory.open(dir)).of(ADDRESS))
        .isEqualTo(EngineForecaster.Learned.NOTHING);
  }
}
