// SPDX-License-Identifier: Apache-2.0
/**
 * The daemon's wiring. The {@code *Wiring} classes build the shared parts, and {@link
 * io.rhizome.node.daemon.Node} plugs the features into them.
 *
 * <p>Start reading at {@code Node}. Only it and the wiring lie in this package, and only they use
 * {@code observability.telemetry}. A feature gets its state files, its channels to peers and the
 * HTTP client from them.
 */
@NullMarked
package io.rhizome.node.daemon;

import org.jspecify.annotations.NullMarked;
