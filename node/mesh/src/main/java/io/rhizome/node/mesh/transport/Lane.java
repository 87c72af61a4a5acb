// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

/** A kind of traffic to a peer. Each has its own connections, so that none waits for another. */
public enum Lane {
  /** Small messages that keep the mesh together, such as those of policy and placement. */
  CONTROL,

  /** The requests of clients, and their answers. */
  REQUESTS,

  /** Models, and the items and results of jobs. */
  BULK
}
