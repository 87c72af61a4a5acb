// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.DispatchError.Attempt;
import io.rhizome.scheduler.RouteDecision.Considered;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;

/** Formats the error message of a failed request: cause, attempts and excluded holders. */
final class ErrorMessage {
  private static final int MAX_LEFT_OUT = 8;

  private ErrorMessage() {}

  /**
   * Example: {@code model 'digits': no holder is left to try (node-2 REFUSED: connection refused)}.
   *
   * @param names maps node ids to display names
   */
  static String of(
      Request request,
      String why,
      List<Attempt> attempts,
      List<Considered> considered,
      Function<NodeId, String> names) {
    StringBuilder text =
        new StringBuilder("model '")
            .append(String.join("', that is '", request.names()))
            .append('\'');
    if (request.version() != 0) {
      text.append(" version ").append(request.version());
    }
    text.append(": ").append(why);
    String start = text + " (";
    List<String> details = new ArrayList<>();
    SortedSet<NodeId> listed = new TreeSet<>();
    for (Attempt attempt : attempts) {
      Failure failure = attempt.failure();
      String message = failure.message();
      // A holder that failed for the same reason has written the same start, and names itself.
      details.add(
          message.startsWith(start) && message.endsWith(")")
              ? message.substring(start.length(), message.length() - 1)
              : names.apply(attempt.node()) + " " + describe(failure.kind()) + ": " + message);
      listed.add(attempt.node());
    }
    for (Considered candidate : considered) {
      if (listed.add(candidate.node())) {
        details.add(names.apply(candidate.node()) + " " + candidate.verdict());
      }
    }
    // List every attempt, but only a few excluded holders, to keep the message readable.
    int shown = Math.min(details.size(), attempts.size() + MAX_LEFT_OUT);
    if (shown > 0) {
      text.append(" (").append(String.join("; ", details.subList(0, shown)));
      text.append(shown < details.size() ? "; and " + (details.size() - shown) + " more)" : ")");
    }
    return text.toString();
  }

  /** A broken attempt reaches the user of a chat, in the middle of an answer. */
  private static String describe(Failure.Kind kind) {
    return kind == Failure.Kind.BROKEN ? "stopped answering" : kind.name();
  }
}
