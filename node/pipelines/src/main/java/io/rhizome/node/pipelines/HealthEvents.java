// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.ByteString;
import io.rhizome.mesh.v1.PipelineDevices.State;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.pipelines.DeviceHealth.Fault;
import io.rhizome.node.pipelines.sources.SourceInput;
import io.rhizome.node.pipelines.steps.PayloadFields;
import io.rhizome.node.pipelines.steps.PayloadFields.Fit;
import io.rhizome.node.policy.resources.PipelineSpec;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * Publishes the results and errors of one run, and marks those that change a device's health. Only
 * the run's thread calls it. Blocks.
 */
final class HealthEvents {
  /** The field of a result that names the change. */
  static final String EVENT = "event";

  /** A result names its pipeline within this many bytes. */
  private static final int HEAD_BYTES = 320;

  private final PipelineSpec.Origin source;
  private final DeviceHealth health;
  private final ResultPublisher publisher;
  private final NodeRuntime runtime;
  private final String signature;
  private final List<String> included;

  /** Publishes a result, whose input has its marks. */
  interface Publication {
    void run(SourceInput marked) throws InterruptedException;
  }

  HealthEvents(
      String pipeline,
      PipelineSpec.Origin source,
      DeviceHealth health,
      ResultPublisher publisher,
      NodeRuntime runtime) {
    this.source = source;
    this.health = health;
    this.publisher = publisher;
    this.runtime = runtime;
    signature = "\"pipeline\":\"" + pipeline + "\",\"node\":\"";
    included = source instanceof PipelineSpec.Subscription topics ? topics.include() : List.of();
  }

  /**
   * True for a result of this pipeline that has come back, for a stray message, and for the removal
   * of a device.
   */
  boolean needsNoSteps(SourceInput input) {
    if (!(source instanceof PipelineSpec.Subscription topics)) {
      return false;
    }
    String head =
        input.content().substring(0, Math.min(HEAD_BYTES, input.content().size())).toStringUtf8();
    return isRemoval(input)
        || topics.isStray(input.topic())
        || (head.startsWith("{\"id\":\"") && head.contains(signature));
  }

  /** MQTT clears a topic with an empty message. */
  private boolean isRemoval(SourceInput input) {
    return source instanceof PipelineSpec.Subscription topics
        && topics.hasWildcard()
        && input.content().isEmpty()
        && input.oversize().isEmpty();
  }

  /** Takes a message that {@link #needsNoSteps}. */
  void onSkipped(SourceInput input) {
    if (isRemoval(input) && health.knows(input.topic())) {
      publisher.removeDevice(input.topic());
      health.forget(input.topic());
    }
  }

  /**
   * Tells whose fault an error is. Only the input's own fault can make it that of another device.
   */
  Fit judge(SourceInput input, ServingError error) {
    return health.judge(
        input.topic(),
        switch (error.code()) {
          case INVALID -> Fit.of(error.reasons());
          case TOO_LARGE -> Fit.DOUBTFUL;
          default -> Fit.FAULTY;
        });
  }

  void publish(SourceInput input, Publication result) throws InterruptedException {
    if (input.isOutdated()) {
      result.run(withPayload(input));
      health.onRetained(input.topic());
      return;
    }
    result.run(
        health.isFaulty(input.topic())
            ? mark(withPayload(input), "recovered")
            : withPayload(input));
    health.onResult(input.topic());
  }

  /** Publishes an error, which counts against the device if {@code faulty}. */
  void publishError(SourceInput input, ServingError error, boolean faulty)
      throws InterruptedException {
    // A file is no device.
    boolean counts =
        faulty
            && !input.isOutdated()
            && (source.isLive() || source instanceof PipelineSpec.Subscription);
    boolean begins = counts && health.beginsToFail(input.topic());
    publisher.publishError(
        begins ? mark(withPayload(input), text(State.FAILING)) : withPayload(input), error);
    if (counts) {
      health.onError(input.topic());
    }
  }

  void publishSilences() throws InterruptedException {
    for (Fault fault : health.newlySilent()) {
      publishFault(
          fault,
          "no reading has come for " + health.silence().orElse(Duration.ZERO).toSeconds() + " s");
    }
  }

  /** Publishes that the camera cannot be read, unless this or an earlier owner has. */
  void publishDown(String why) throws InterruptedException {
    if (!health.isDown()) {
      publishFault(new Fault(DeviceHealth.WHOLE_SOURCE, State.DOWN), why);
    }
  }

  private void publishFault(Fault fault, String why) throws InterruptedException {
    String id = runtime.newId().toString().replace("-", "");
    SourceInput nothing =
        new SourceInput(
            id, fault.topic(), ByteString.EMPTY, runtime.wallMillis(), runtime.nanos(), () -> {});
    publisher.publishError(
        mark(nothing, text(fault.state())), new ServingError(ErrorCode.UNAVAILABLE, why));
    health.onReported(fault);
  }

  private SourceInput withPayload(SourceInput input) {
    return included.isEmpty()
        ? input
        : PayloadFields.select(input.content(), included)
            .map(fields -> input.withMark("payload", fields))
            .orElse(input);
  }

  private static SourceInput mark(SourceInput input, String event) {
    return input.withMark(EVENT, TextNode.valueOf(event));
  }

  private static String text(State state) {
    return state.name().toLowerCase(Locale.ROOT);
  }
}
