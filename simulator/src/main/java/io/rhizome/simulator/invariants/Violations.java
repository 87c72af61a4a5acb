// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.invariants;

/** Receives the broken promises of a storm. */
public interface Violations {
  void add(String promise, String evidence);

  default void add(Invariant broken, Object evidence) {
    add(broken.text(), evidence.toString());
  }
}
