// SPDX-License-Identifier: Apache-2.0
/**
 * Mesh membership of this node: its view of the members, the state that it advertises, and the key
 * that seals gossip.
 *
 * <p>Start reading at {@link io.rhizome.node.core.cluster.Membership}. This package may depend on
 * {@code identity}, {@code config} and {@code discovery}, and on the modules {@code gossip} and
 * {@code node/policy}.
 */
@NullMarked
package io.rhizome.node.core.cluster;

import org.jspecify.annotations.NullMarked;
