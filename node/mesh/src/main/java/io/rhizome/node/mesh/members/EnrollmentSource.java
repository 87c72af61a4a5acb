// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

/** Tells the mesh who its members are. Policy implements it. Thread-safe; does not block. */
public interface EnrollmentSource {
  EnrollmentView current();

  /** Registers a listener for changes of {@link #current}. It must not block. */
  void watch(Runnable listener);

  /** Returns whether the mesh has given up the last release. */
  boolean isUpgradeFinished();
}
