// SPDX-License-Identifier: Apache-2.0
/**
 * The running node: its wiring, and the features that operate it, such as {@code admin}, {@code
 * console} and {@code upgrade}. {@code ClusterWiring}, {@code PolicyWiring} and {@code
 * ServingWiring} build the shared parts. Each other {@code *Wiring} class creates the features of
 * one subject, and {@link io.rhizome.node.daemon.Node} starts them.
 *
 * <p>Start reading at {@code Node}. Only it and the wiring lie in this package, and only they use
 * {@code observability.telemetry}. A feature gets its state files, its channels to peers and the
 * HTTP client from them.
 */
@NullMarked
package io.rhizome.node.daemon;

import org.jspecify.annotations.NullMarked;
