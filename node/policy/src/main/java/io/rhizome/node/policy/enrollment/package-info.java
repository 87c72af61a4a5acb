// SPDX-License-Identifier: Apache-2.0
/**
 * Mesh membership in policy: the kinds {@code Node}, {@code Operator}, {@code Token}, {@code
 * Revoked}, {@code MeshKey}, {@code Founding} and {@code Protection}, and the rules for changing
 * them. Start at {@link io.rhizome.node.policy.enrollment.MeshRules}, which voters apply to
 * proposals. {@link io.rhizome.node.policy.enrollment.Enrollments} derives the members from policy,
 * and {@link io.rhizome.node.policy.enrollment.JoinHandler} enrolls new nodes.
 *
 * <p>Depends on the policy port and on keys, but not on connections.
 */
@NullMarked
package io.rhizome.node.policy.enrollment;

import org.jspecify.annotations.NullMarked;
