// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

/** A feature that has routes for clients, outside {@code /admin/v1}. */
public interface ClientRoutes {
  /** Adds routes to the HTTP port. Each must be guarded, and described in the OpenAPI document. */
  void addClientRoutes(RestRoutes routes);
}
