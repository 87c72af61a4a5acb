// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

/** A listener for download progress. */
@FunctionalInterface
public interface Progress {
  /** The total is 0 until it is known. */
  void arrived(long bytes, long total);
}
