// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

/**
 * A holder's answer about a prompt.
 *
 * @param cachedBytes the bytes of the prompt that its engine is expected to have cached
 * @param typicalBytes the mean uncached size of the prompts on which its service time was measured
 */
public record CacheReport(int cachedBytes, int typicalBytes) {
  public CacheReport {
    cachedBytes = Math.max(0, cachedBytes);
    typicalBytes = Math.max(0, typicalBytes);
  }
}
