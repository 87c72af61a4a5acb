// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.Patience;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.models.names.ResponseComparer;
import io.rhizome.node.models.names.VersionSteering;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.scheduler.rollout.VersionSplit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The second run of a request whose answers a rollout compares. Both versions are version 3. */
final class ShadowRunTest implements VersionSteering, ResponseComparer {
  private static final String TENSORS =
      "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[1],\"data\":[7]}]}";

  @AutoClose private final RestFixture node = new RestFixture();
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final Semaphore released = new Semaphore(0);
  private volatile Runnable beforeSecondRun = () -> {};

  private HttpResponse<byte[]> post(String path, String body) throws Exception {
    node.names.steerBy(Map.of("echo", this, "minilm", this));
    return node.post(
        path, body.getBytes(StandardCharsets.UTF_8), "content-type", "application/json");
  }

  private void awaitRelease() throws InterruptedException {
    assertThat(released.tryAcquire(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void theClientHasItsAnswerWhileTheSecondRunHangs() throws Exception {
    beforeSecondRun = () -> node.executor.hangs = true;
    assertThat(
            RestFixture.json(post("/v2/models/echo/infer", TENSORS))
                .at("/outputs/0/data/0")
                .asInt())
        .isEqualTo(7);

    Objects.requireNonNull(node.executor.waiting.poll(Patience.LIMIT_SECONDS, TimeUnit.SECONDS))
        .run();
    awaitRelease();
    assertThat(calls).containsExactly("recorded true", "compared");
  }

  @Test
  void aFailedSecondRunReachesNeitherTheClientNorTheTrial() throws Exception {
    beforeSecondRun =
        () ->
            node.executor.failure =
                new InferenceException(InferenceException.Code.INVALID_ARGUMENT, "no");
    assertThat(post("/v2/models/echo/infer", TENSORS).statusCode()).isEqualTo(200);

    awaitRelease();
    assertThat(calls).containsExactly("recorded true");
    assertThat(node.failedRequests()).isZero();
  }

  @Test
  void comparesEmbeddingsOfOpenAisApi() throws Exception {
    assertThat(post("/v1/embeddings", "{\"model\":\"minilm\",\"input\":\"a\"}").statusCode())
        .isEqualTo(200);

    awaitRelease();
    assertThat(calls).containsExactlyInAnyOrder("recorded true", "compared");
  }

  @Test
  void doesNotRunWhileMemoryIsScarce() throws Exception {
    assertThat(node.memory.hold().grow(RestFixture.MAX_IN_FLIGHT_BYTES / 2)).isTrue();
    assertThat(post("/v2/models/echo/infer", TENSORS).statusCode()).isEqualTo(200);

    awaitRelease();
    assertThat(calls).containsExactly("recorded true");
  }

  @Override
  public VersionSplit split() {
    return new VersionSplit(3, 3, 50, 3);
  }

  @Override
  public long nowNanos() {
    return System.nanoTime();
  }

  @Override
  public void record(long version, boolean answered, long nanos) {
    calls.add("recorded " + answered);
  }

  @Override
  public ResponseComparer comparer() {
    return this;
  }

  @Override
  public boolean select() {
    return true;
  }

  @Override
  public long otherThan(long version) {
    beforeSecondRun.run();
    return version;
  }

  @Override
  public void compare(long version, byte[] answer, byte[] otherAnswer) {
    calls.add(untimed(answer).equals(untimed(otherAnswer)) ? "compared" : "compared other answers");
  }

  /** The second run has the class batch, whose answers also give their run time. */
  private static ModelInferResponse untimed(byte[] answer) {
    try {
      return ModelInferResponse.parseFrom(answer).toBuilder()
          .removeParameters(InferenceCodec.RUN_MICROS)
          .build();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void release() {
    released.release();
  }
}
