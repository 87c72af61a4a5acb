// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.scheduler.Priority;
import io.rhizome.v1.RequestRecord;
import io.rhizome.v1.TimeParts;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What remains of a request that entered the mesh here. It refers to no content, not even to the
 * message of an error, which may quote the request.
 *
 * @param id empty unless a client sent the request
 * @param fallbackFor the model that was asked for, if a fallback took its place; or else empty
 * @param totalNanos unlike the counted time, this has the upload of a body
 * @param timing null if no answer began
 * @param traceId empty unless the request was traced
 */
public record EndedRequest(
    String id,
    OpenMinute.Ended counted,
    String fallbackFor,
    Priority priority,
    Set<Reason> reasons,
    long arrivedNanos,
    long totalNanos,
    @Nullable RequestTiming timing,
    AttemptLog attempts,
    String traceId) {
  public boolean failed() {
    return !counted.failure().isEmpty();
  }

  /** Returns the time from the arrival until the answer began, or else until the end. */
  public long waitNanos() {
    return timing == null ? totalNanos : timing.totalNanos();
  }

  /** Describes the request, but for its entry node and its time of day. */
  public RequestRecord.Builder toRecord(Function<NodeId, String> names) {
    RequestRecord.Builder record =
        RequestRecord.newBuilder()
            .setId(id)
            .setTenant(counted.app().tenant())
            .setKey(counted.app().name())
            .setModel(counted.model())
            .setFallbackFor(fallbackFor)
            .setFailure(counted.failure())
            .addAllReasons(
                reasons.stream()
                    .map(each -> each.name().toLowerCase(Locale.ROOT))
                    .sorted()
                    .toList())
            .setTotalMicros(AttemptLog.micros(totalNanos))
            .setFirstTokenMicros(AttemptLog.micros(counted.firstTokenNanos()))
            .setInputTokens(counted.inputTokens())
            .setOutputTokens(counted.outputTokens())
            .addAllAttempts(attempts.describe(arrivedNanos, arrivedNanos + totalNanos, names))
            .setTraceId(traceId);
    if (timing != null) {
      record.setParts(
          TimeParts.newBuilder()
              .setNetworkMicros(AttemptLog.micros(timing.networkNanos()))
              .setQueueMicros(AttemptLog.micros(timing.queueNanos()))
              .setPreparationMicros(AttemptLog.micros(timing.preparationNanos()))
              .setModelMicros(AttemptLog.micros(timing.modelNanos())));
    }
    return record;
  }
}
