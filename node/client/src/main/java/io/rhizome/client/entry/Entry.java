// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * A node at which a client may enter the mesh.
 *
 * @param endpoint its public gRPC port
 * @param id its id, as a verified node has reported it; null for the address that the user gave
 */
public record Entry(Endpoint endpoint, @Nullable NodeId id) {
  @Override
  public String toString() {
    return endpoint.toString();
  }
}
