// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import java.util.List;

/**
 * The network and capacity of a row's nodes. Rows with the same environment share a mesh until one
 * is aborted.
 */
enum MeshEnvironment {
  /** Loopback, 4 workers per holder, 10 ms per execution. */
  PLAIN(4, 10),
  /** Network namespaces (requires root), 4 workers per holder, 10 ms per execution. */
  LINKS(4, 10),

  /** Like {@link #LINKS}, with only one holder, which listens on all its addresses. */
  PAIR(4, 10),
  /** Loopback, 16 workers per holder, 20 ms per execution. */
  WIDE(16, 20),
  /** Loopback, 8 workers per holder, 100 ms per execution. A full queue takes over 2 s. */
  SLOW(8, 100);

  private final int workers;
  private final int serviceMillis;

  MeshEnvironment(int workers, int serviceMillis) {
    this.workers = workers;
    this.serviceMillis = serviceMillis;
  }

  /** Returns the numbers of the holders. */
  List<Integer> holders() {
    return this == PAIR ? FaultMesh.HOLDERS.subList(0, 1) : FaultMesh.HOLDERS;
  }

  boolean hasNamespaces() {
    return this == LINKS || this == PAIR;
  }

  /** Returns the number of workers per node. */
  int workers() {
    return workers;
  }

  /** Returns the execution time of the model. */
  int serviceMillis() {
    return serviceMillis;
  }

  /** Returns the total capacity of the holders, in requests per second. */
  double capacity() {
    return holders().size() * workers * 1e3 / serviceMillis;
  }
}
