// SPDX-License-Identifier: Apache-2.0
/**
 * The daemon's wiring. The {@code *Wiring} classes build the shared parts, and {@link
 * io.rhizome.node.Node} plugs the features into them.
 *
 * <p>Start reading at {@code Node}. Then follow a request from {@code api.grpc} through {@code
 * serving} to the executor, or over {@code mesh} to a peer's {@code serving}.
 */
@NullMarked
package io.rhizome.node;

import org.jspecify.annotations.NullMarked;
