// SPDX-License-Identifier: Apache-2.0
/**
 * Node-to-node gRPC on the mesh port. Mutual TLS identifies each caller by its key. Knows no
 * feature: each brings its own {@link io.rhizome.node.mesh.transport.PeerService}.
 *
 * <p>Start reading at {@link io.rhizome.node.mesh.transport.MeshServer} for inbound calls and at
 * {@link io.rhizome.node.mesh.transport.PeerCalls} for outbound calls. Streams use {@link
 * io.rhizome.node.mesh.transport.MeshChannels} directly. {@link io.rhizome.node.mesh.relay.Relays}
 * explains how nodes behind a NAT or a broken link are reached.
 *
 * <p>{@link io.rhizome.node.mesh.paths.PathTable} owns the paths to peers, and {@code PathDriver}
 * runs it. A call: {@code FailoverCall} -> {@code CallPaths} -> {@code PathRanking} -> {@code
 * ConnectionPool} -> {@code PeerConnection}.
 *
 * <p>Each {@code Lane} has its own connections. Time-outs and intervals derive from the {@code
 * LinkProfile}.
 */
@NullMarked
package io.rhizome.node.mesh.transport;

import org.jspecify.annotations.NullMarked;
