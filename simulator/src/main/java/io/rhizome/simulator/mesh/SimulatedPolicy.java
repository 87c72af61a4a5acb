// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.routers.Routers;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/** The policy documents of a simulated mesh. Immutable, so runs may share it. */
public interface SimulatedPolicy {
  /** The text of a file of documents, and its name for messages. */
  record Text(String file, String yaml) {}

  /** Reads documents as {@code rhizome apply} does. Found by the service loader. */
  interface Reader {
    /**
     * Reads the files.
     *
     * @throws IllegalArgumentException naming the file, the line and the field
     */
    SimulatedPolicy read(List<Text> files, Consumer<String> warn);
  }

  /** Returns a site's prices and limits, given the bytes that it has exchanged with each other. */
  SiteFacts site(String name, LocalTime now, ToLongFunction<String> linkBytes);

  /** Returns the links of a site that requests avoid, by the other site. */
  Map<String, LinkState> avoidedLinks(String site, LocalTime now, ToLongFunction<String> linkBytes);

  /**
   * Checks that all routers that the documents name exist.
   *
   * @throws IllegalArgumentException naming the document
   */
  void check(Routers routers);

  /**
   * Checks that each document applies to one of the scenario's sites or models.
   *
   * @throws IllegalArgumentException naming the file and the line
   */
  void checkNames(List<String> sites, List<String> models);

  /** True if placement rules may appear later, so that nodes must run placement without any. */
  default boolean changes() {
    return false;
  }

  /** Creates the routing and placement rules of a node that starts. */
  NodePolicy open(Routers routers, NodePolicy.Host host);
}
