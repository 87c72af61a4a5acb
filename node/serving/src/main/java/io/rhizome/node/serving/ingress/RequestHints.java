// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A client's routing hints, sent in the same headers over gRPC and HTTP.
 *
 * @param priority the priority class
 * @param affinity requests with the same key go to the same holder while it is healthy; empty for
 *     none
 */
public record RequestHints(Priority priority, String affinity) {
  /** The priority header: {@code interactive}, {@code standard} or {@code batch}. */
  public static final String CLASS = "rhizome-class";

  /** The header with an affinity key, such as a session id. */
  public static final String AFFINITY = "rhizome-affinity";

  /** The hints of a job's items. */
  static final RequestHints OF_JOBS = new RequestHints(Priority.BATCH, "");

  private static final int MAX_AFFINITY = 128;

  /** Parses the two header values; null stands for an absent header. */
  public static RequestHints of(@Nullable String urgency, @Nullable String affinity)
      throws MalformedException {
    Priority priority = Priority.STANDARD;
    if (urgency != null) {
      priority =
          Priority.parse(urgency)
              .orElseThrow(() ->
                  new MalformedException(
                      CLASS
                          + " must be one of "
                          + Arrays.stream(Priority.values()).map(Priority::text).toList()));
    }
    String key = affinity == null ? "" : affinity;
    if (key.length() > MAX_AFFINITY) {
      throw new MalformedException(
          AFFINITY + " has " + key.length() + " characters, more than " + MAX_AFFINITY);
    }
    return new RequestHints(priority, key);
  }

  /** Creates a scheduler request with these hints. */
  public Request request(Target target, int bytes, Caller caller) {
    return target
        .entering(bytes)
        .withPriority(priority)
        .withClient(new Request.Client(caller.tenant(), caller.origin(), affinity));
  }
}
