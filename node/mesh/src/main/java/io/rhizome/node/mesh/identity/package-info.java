// SPDX-License-Identifier: Apache-2.0
/**
 * Authenticates nodes and operators by their keys, which {@code io.rhizome.node.keys} reads.
 *
 * <p>Start reading at {@link io.rhizome.node.mesh.identity.EnrolledMembers}, the membership port.
 * {@code identity.enrollment} implements that port from policy, which is bootstrapped from the
 * {@link io.rhizome.node.keys.Roster}. {@link io.rhizome.node.mesh.identity.MeshTls} authenticates
 * nodes, and {@link io.rhizome.node.serving.ports.grpc.AdminGuard} operators.
 */
@NullMarked
package io.rhizome.node.mesh.identity;

import org.jspecify.annotations.NullMarked;
