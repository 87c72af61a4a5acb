// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.world;

import java.io.IOException;

/** Saves what JaCoCo's agent has recorded, because a world ends without shutdown hooks. */
final class Coverage {
  private Coverage() {}

  static void write() throws IOException {
    if (Boolean.getBoolean("storm.coverage")) {
      org.jacoco.agent.rt.RT.getAgent().dump(false);
    }
  }
}
