// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.world;

/** The script of one run. It has a public constructor without arguments. */
public interface Scenario {
  /**
   * Plays the run, and reports what must not happen with {@link World#violation} or by throwing.
   */
  void play(World world) throws Exception;
}
