// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.rhizome.v1.RequestAttempt;
import io.rhizome.v1.RequestRecord;
import io.rhizome.v1.TimeParts;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Describes a {@link RequestRecord} in the same words for a node's log and for commands. */
public final class RequestText {
  /** The outcome of the attempt whose answer the client got. */
  public static final String ANSWERED = "answered";

  /** The outcome of an attempt that had none when its request went on or ended without it. */
  public static final String ABANDONED = "abandoned";

  private RequestText() {}

  public static String duration(long micros) {
    return micros < 10_000_000
        ? String.format(Locale.ROOT, "%.1f ms", micros / 1e3)
        : String.format(Locale.ROOT, "%.1f s", micros / 1e6);
  }

  /** Returns the time from a request's arrival until its answer began, or else until its end. */
  public static long waitMicros(RequestRecord request) {
    TimeParts parts = request.getParts();
    return request.hasParts()
        ? parts.getNetworkMicros()
            + parts.getQueueMicros()
            + parts.getPreparationMicros()
            + parts.getModelMicros()
        : request.getTotalMicros();
  }

  /** Returns parts that add up to the total, such as {@code 0.4 ms network, 610.0 ms queue}. */
  public static String parts(RequestRecord request) {
    if (!request.hasParts()) {
      return "no answer began";
    }
    TimeParts parts = request.getParts();
    long rest = request.getTotalMicros() - waitMicros(request);
    return "%s network, %s queue, %s preparation, %s model%s"
        .formatted(
            duration(parts.getNetworkMicros()),
            duration(parts.getQueueMicros()),
            duration(parts.getPreparationMicros()),
            duration(parts.getModelMicros()),
            rest < 100 ? "" : ", " + duration(rest) + " for the rest of the answer");
  }

  /** Returns the nodes that an attempt passed, such as {@code ship-1 -> hub -> gpu-2}. */
  public static String path(RequestRecord request, RequestAttempt attempt) {
    List<String> nodes = new ArrayList<>(List.of(request.getEntry()));
    nodes.addAll(attempt.getViaList());
    if (!attempt.getNode().equals(request.getEntry())) {
      nodes.add(attempt.getNode());
    }
    return String.join(" -> ", nodes);
  }

  /** Returns the nodes that answered, which are several if they shared the request. */
  public static List<String> answeredBy(RequestRecord request) {
    return request.getAttemptsList().stream()
        .filter(attempt -> attempt.getOutcome().equals(ANSWERED))
        .map(RequestAttempt::getNode)
        .distinct()
        .toList();
  }

  /** Returns the model, such as {@code small (fallback for large)}. */
  public static String model(RequestRecord request) {
    String asked = request.getFallbackFor();
    return request.getModel() + (asked.isEmpty() ? "" : " (fallback for " + asked + ")");
  }

  /** Returns {@code ok}, or the error with its reasons. */
  public static String outcome(RequestRecord request) {
    String reasons = String.join(", ", request.getReasonsList());
    return request.getFailure().isEmpty()
        ? "ok"
        : request.getFailure() + (reasons.isEmpty() ? "" : " (" + reasons + ")");
  }
}
