// SPDX-License-Identifier: Apache-2.0
/**
 * Both ends of joining a mesh, and of asking for a gossip key or a change of voters that a node has
 * missed. Depends on {@code mesh} and {@code identity}. Start reading at {@link
 * io.rhizome.node.policy.join.JoinService}.
 *
 * <p>A joining node: {@code JoinClient} -> a seed's {@code JoinService} -> {@code JoinHandler} ->
 * {@code PolicyStore}, checked by {@code MeshRules} -> {@code PolicyEnrolledMembers} on every node.
 */
@NullMarked
package io.rhizome.node.policy.join;

import org.jspecify.annotations.NullMarked;
