// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.feature;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.transport.PeerService;
import java.util.List;

/**
 * A capability of the node that lives in one package. The node asks each feature once for its
 * services, routes and metrics, and opens its ports with them. It then starts the features in the
 * order of the list in {@code Node}, and drains them in the same order.
 *
 * <p>A feature's constructor adds what must be closed to the node's {@code ShutdownSequence}. Calls
 * may arrive before {@link #start} and after {@link #drain}.
 */
public interface Feature {
  /** The services for enrolled peers on the mesh port. */
  default List<PeerService> peerServices() {
    return List.of();
  }

  /** The services for clients and operators on the public gRPC port. */
  default List<PublicService> publicServices() {
    return List.of();
  }

  /** Adds routes for operators. Each must be guarded, and described in the OpenAPI document. */
  default void addRoutes(AdminRoutes routes) {}

  /** Registers metrics, before the first scrape. Reading them must not block. */
  default void addMetrics(PrometheusMeterRegistry registry) {}

  /**
   * The current faults and their remedies, for status, metrics and alerts. Thread-safe; does not
   * block.
   */
  default List<Problem> problems() {
    return List.of();
  }

  /**
   * Returns whether a client waits for work other than requests, so that the node's warm-up must
   * leave the cores to it. Thread-safe; does not block.
   */
  default boolean isBusy() {
    return false;
  }

  /** Begins the feature's work. May block: the node is ready once all features have started. */
  default void start() throws InterruptedException {}

  /** Stops taking on work, before the node leaves the mesh and waits for calls. Does not block. */
  default void drain() {}

  /**
   * Ends all that the feature does for the mesh, because the node's key is revoked. The process
   * stays to tell its operator why. Comes once, after {@link #start} or in its place. May block.
   */
  default void stopWork() {
    drain();
  }
}
