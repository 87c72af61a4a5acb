// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.rhizome.node.serving.ModelNames.Target;
import io.rhizome.scheduler.Request;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gives one request that names no version to other versions, one after another, if the first cannot
 * answer it: because its inputs differ, its run fails, or nobody can serve it. If none answers, the
 * client is told what the first said. Not thread-safe.
 */
final class VersionFallback {
  private static final int MAX_OTHERS = 7;

  private final OtherVersions others;
  private Iterator<Long> left = List.<Long>of().iterator();
  private @Nullable ServingError first;

  VersionFallback(OtherVersions others) {
    this.others = others;
  }

  /** The request for the next version; null if there is none, or if no other would do better. */
  @Nullable InboundRequest next(InboundRequest failed, ServingError error) {
    if (!mayDoBetter(failed.request(), error.code())) {
      return null;
    }
    if (first == null) {
      first = error;
      left = others.list().stream().limit(MAX_OTHERS).iterator();
    }
    if (!left.hasNext()) {
      return null;
    }
    long version = left.next();
    Request request = failed.request().withVersion(version);
    return new InboundRequest(
        ModelNames.renamed(failed.message(), new Target(request.model(), version)),
        request,
        failed.deadlineNanos(),
        failed.timers(),
        failed.caller());
  }

  private static boolean mayDoBetter(Request request, ErrorCode code) {
    return switch (code) {
      case INVALID -> true;
      case MODEL_FAILED -> request.repeatable();
      // If the version was open, the router looked at the holders of all.
      case UNKNOWN_MODEL, UNAVAILABLE, OVERLOADED, FORBIDDEN -> request.version() != 0;
      default -> false;
    };
  }

  /** The error for the client, if the last version failed with this one. */
  ServingError error(ServingError last) {
    return first == null ? last : first;
  }

  void onAnswered() {
    others.onAnswered(first != null && first.code() == ErrorCode.MODEL_FAILED);
  }
}
