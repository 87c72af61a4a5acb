// SPDX-License-Identifier: Apache-2.0
/**
 * Mesh membership of this node: its view of the members, and the state that it advertises.
 *
 * <p>Start reading at {@link io.rhizome.node.mesh.cluster.Membership}. Depends on {@code base},
 * {@code identity}, {@code discovery} and {@code members}, and on the module {@code gossip}.
 *
 * <p>A node that learns of its revocation: {@code RevocationClient} -> {@code RevocationNotice} ->
 * {@code Node} -> {@code stopWork} of each {@code Feature}.
 */
@NullMarked
package io.rhizome.node.mesh.cluster;

import org.jspecify.annotations.NullMarked;
