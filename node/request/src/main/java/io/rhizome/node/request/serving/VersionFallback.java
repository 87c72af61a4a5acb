// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.serving;

import io.rhizome.node.request.serving.names.ModelNames;
import io.rhizome.node.request.serving.names.ModelNames.Target;
import io.rhizome.node.request.serving.names.OtherVersions;
import io.rhizome.node.request.serving.reply.ErrorCode;
import io.rhizome.node.request.serving.reply.ServingError;
import io.rhizome.scheduler.Request;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Retries an unversioned request on other model versions if the first version expects other inputs,
 * fails or is unavailable. If all versions fail, the client receives the first error. Not
 * thread-safe.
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
    if (error.code() == ErrorCode.MODEL_FAILED || error.code() == ErrorCode.INVALID) {
      others.trial().endWithModelError();
    } else {
      onFailed();
    }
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
        failed.caller(),
        OtherVersions.NONE,
        failed.frame());
  }

  private static boolean mayDoBetter(Request request, ErrorCode code) {
    return switch (code) {
      case INVALID -> true;
      case MODEL_FAILED -> request.repeatable();
      // For version 0, the router has already considered the holders of all versions.
      case UNKNOWN_MODEL, UNAVAILABLE, OVERLOADED, FORBIDDEN -> request.version() != 0;
      default -> false;
    };
  }

  /** Returns the error for the client: the first version's if fallback began, else {@code last}. */
  ServingError error(ServingError last) {
    return first == null ? last : first;
  }

  void onFailed() {
    others.trial().end(false);
  }

  void onAnswered() {
    others.trial().end(true);
    others.onAnswered(first != null && first.code() == ErrorCode.MODEL_FAILED);
  }
}
