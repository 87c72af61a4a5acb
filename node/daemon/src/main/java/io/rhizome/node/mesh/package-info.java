// SPDX-License-Identifier: Apache-2.0
/**
 * Node-to-node gRPC on the mesh port. Mutual TLS identifies each caller by its key.
 *
 * <p>Start reading at {@link io.rhizome.node.mesh.MeshServer} for inbound calls and at {@link
 * io.rhizome.node.mesh.MeshChannels} for outbound calls.
 */
@NullMarked
package io.rhizome.node.mesh;

import org.jspecify.annotations.NullMarked;
