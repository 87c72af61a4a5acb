// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

/** A kind of traffic to a peer. Each has its own connections, so that none waits for another. */
public enum Lane {
  /** Small messages that keep the mesh together, such as those of policy and placement. */
  CONTROL,

  /**
   * Requests of the class interactive, and their answers. They use the connections of {@link
   * #REQUESTS} unless those carry a large message, so that a rare one finds an open connection.
   */
  INTERACTIVE,

  /** Requests of the class standard, and their answers. */
  REQUESTS,

  /** Requests of the class batch, models, and the items and results of jobs. */
  BULK
}
