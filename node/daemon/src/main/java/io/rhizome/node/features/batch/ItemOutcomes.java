// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.batch;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.features.engines.EngineErrors;
import io.rhizome.node.jobs.site.ItemRunner.Failed;
import io.rhizome.node.jobs.site.ItemRunner.Faulted;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.jobs.site.ItemRunner.Outcome;
import io.rhizome.node.request.serving.reply.ServingError;
import io.rhizome.node.request.serving.reply.StreamReply;

/** Decides whether an error fails a job's item, counts against it, or only makes it wait. */
final class ItemOutcomes {

  private ItemOutcomes() {}

  /** Returns the outcome of an item whose request ended with this error. */
  static Outcome of(ServingError error) {
    String why = error.message();
    return switch (error.code()) {
      case INVALID, UNSUITABLE, TOO_LARGE, MODEL_FAILED, INTERNAL -> new Failed(why);
      case UNAVAILABLE, MAY_HAVE_RUN ->
          EngineErrors.reportsFault(why)
              ? new Faulted(why, EngineErrors.reportsBreakdown(why))
              : new Later(why);
      case DEADLINE_EXCEEDED ->
          why.contains(StreamReply.SILENT_ENGINE) ? new Faulted(why, true) : new Later(why);
      case OVERLOADED ->
          why.contains(InferenceException.LONG_INPUT) ? new Faulted(why, true) : new Later(why);
      default -> new Later(why);
    };
  }
}
