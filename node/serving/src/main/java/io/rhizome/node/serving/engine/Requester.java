// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.Optional;

/** The sender of a request, and what policy allows it. Thread-safe; does not block. */
public interface Requester {
  /** The tenant; empty for a caller without one. */
  String tenant();

  /** The class of the request. */
  Priority priority();

  /** The hashes of the request's prompt; {@link Prompt#NONE} if it is unknown. */
  Prompt prompt();

  /** The time at which the sender stops waiting, on the node's clock. */
  long deadlineNanos();

  /**
   * Counts an edited copy of the body until the request ends; false if there is no memory for it.
   */
  boolean reserve(int bytes);

  /** The statistics of the request. A request of the node's own has none that anybody fills. */
  default RequestStats stats() {
    return new RequestStats(0);
  }

  /** Returns whether the tenant may use a model of that name. */
  boolean mayUse(String model);

  /**
   * Returns the rule that keeps the request from an engine at a site, if there is one.
   *
   * @param site empty if the engine's location is unknown
   */
  Optional<String> checkSite(String site);
}
