// SPDX-License-Identifier: Apache-2.0
/**
 * Node-to-node gRPC on the mesh port. Mutual TLS identifies each caller by its key. Knows no
 * feature: each brings its own {@link io.rhizome.node.core.mesh.PeerService}.
 *
 * <p>Start reading at {@link io.rhizome.node.core.mesh.MeshServer} for inbound calls and at {@link
 * io.rhizome.node.core.mesh.PeerCalls} for outbound calls. Streams use {@link
 * io.rhizome.node.core.mesh.MeshChannels} directly. {@link io.rhizome.node.core.mesh.relay.Relays}
 * explains how nodes behind a NAT or a broken link are reached.
 *
 * <p>{@link io.rhizome.node.core.mesh.paths.PathTable} owns the paths to peers, and {@code
 * PathDriver} runs it. A call: {@code FailoverCall} -> {@code CallPaths} -> {@code PathRanking} ->
 * {@code ConnectionPool} -> {@code PeerConnection}.
 *
 * <p>Each {@code Lane} has its own connections. Time-outs and intervals derive from the {@code
 * LinkProfile}.
 */
@NullMarked
package io.rhizome.node.core.mesh;

import org.jspecify.annotations.NullMarked;
