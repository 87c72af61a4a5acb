// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.conversation;

/** What the nodes of a replay know about the caches of the engines. */
public enum CacheKnowledge {
  /** Nothing: prompts are not read, as in release 0.2. */
  NONE,
  /** The holders' estimates, which the engines' counts of cached tokens correct. */
  ESTIMATED,
  /** The holders' estimates, with engines that report nothing. */
  UNCORRECTED,
  /** The true contents of all caches, without waiting for distant holders. */
  TRUE,
  /** The true contents, and the fresher loads for which {@link #ESTIMATED} waits. */
  TRUE_AFTER_PROBES
}
