// SPDX-License-Identifier: Apache-2.0
/**
 * Mesh membership of this node: its view of the members, the state that it advertises, and the key
 * that seals gossip.
 *
 * <p>Start reading at {@link io.rhizome.node.mesh.cluster.Membership}. Depends on {@code base},
 * {@code identity}, {@code discovery}, {@code engines} and {@code resources}, and on the modules
 * {@code gossip} and {@code node/policy}.
 *
 * <p>A node that learns of its revocation: {@code RevocationClient} -> {@code RevocationNotice} ->
 * {@code Node} -> {@code stopWork} of each {@code Feature}.
 */
@NullMarked
package io.rhizome.node.mesh.cluster;

import org.jspecify.annotations.NullMarked;
