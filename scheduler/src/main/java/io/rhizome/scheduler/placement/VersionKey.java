// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

/**
 * The name of a model version.
 *
 * @param version the version counter; in demand, 0 stands for requests that name no version
 */
public record VersionKey(String model, long version) implements Comparable<VersionKey> {
  @Override
  public int compareTo(VersionKey other) {
    int byName = model.compareTo(other.model);
    return byName != 0 ? byName : Long.compare(version, other.version);
  }

  @Override
  public String toString() {
    return "'" + model + "' version " + version;
  }
}
