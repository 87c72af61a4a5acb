// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

/**
 * The needs of a model version, as reported by a node that has its files.
 *
 * @param engine the engine that runs it; empty if unknown
 * @param memoryBytes measured at the last load, else estimated
 * @param trusted true if a trusted key signed it
 */
public record ModelProfile(String engine, long fileBytes, long memoryBytes, boolean trusted) {
  /** The profile if no holder reports. The node that loads the model still checks all limits. */
  public static final ModelProfile UNKNOWN = new ModelProfile("", 0, 0, true);
}
