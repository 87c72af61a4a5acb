// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.util.Comparator;

/**
 * Orders a model's versions by counter, oldest first. If two sides of a partition assigned the same
 * counter, the greater digest is newer, so all nodes agree without coordination.
 *
 * @param counter the manifest's version counter, at least 1
 * @param manifest the manifest's digest
 */
public record ModelVersion(long counter, Digest manifest) implements Comparable<ModelVersion> {
  private static final Comparator<ModelVersion> ORDER =
      Comparator.comparingLong(ModelVersion::counter).thenComparing(ModelVersion::manifest);

  @Override
  public int compareTo(ModelVersion other) {
    return ORDER.compare(this, other);
  }
}
