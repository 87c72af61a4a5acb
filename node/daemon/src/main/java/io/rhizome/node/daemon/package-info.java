// SPDX-License-Identifier: Apache-2.0
/**
 * The daemon's wiring. The {@code *Wiring} classes build the shared parts, and {@link
 * io.rhizome.node.daemon.Node} plugs the features into them.
 *
 * <p>The daemon has four layers, each of which uses only those before it: {@code base}, {@code
 * core}, {@code request} and {@code features}. Start reading at {@code Node}. Then follow a request
 * from {@code request.ports.grpc} through {@code request.ingress} and {@code request.serving} to
 * the executor, or over {@code core.mesh} to a peer.
 */
@NullMarked
package io.rhizome.node.daemon;

import org.jspecify.annotations.NullMarked;
