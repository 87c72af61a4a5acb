// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.jobs.site.ItemRunner.Failed;
import io.rhizome.node.jobs.site.ItemRunner.Faulted;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.jobs.site.ItemRunner.Outcome;
import io.rhizome.node.protocol.Reason;

/** Decides whether an error fails a job's item, counts against it, or only makes it wait. */
final class ItemOutcomes {

  private ItemOutcomes() {}

  /** Returns the outcome of an item whose request ended with this error. */
  static Outcome of(ServingError error) {
    String why = error.message();
    return switch (error.code()) {
      case INVALID, UNSUITABLE, TOO_LARGE, MODEL_FAILED, INTERNAL -> new Failed(why);
      case UNAVAILABLE, MAY_HAVE_RUN ->
          error.has(Reason.ENGINE_BROKE) || error.has(Reason.ENGINE_REFUSED)
              ? new Faulted(why, error.has(Reason.ENGINE_BROKE))
              : new Later(why);
      case DEADLINE_EXCEEDED ->
          error.has(Reason.ENGINE_SILENT) ? new Faulted(why, true) : new Later(why);
      case OVERLOADED -> error.has(Reason.INPUT_TOO_LONG) ? new Faulted(why, true) : new Later(why);
      default -> new Later(why);
    };
  }
}
