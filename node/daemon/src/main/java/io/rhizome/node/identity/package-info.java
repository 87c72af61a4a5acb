// SPDX-License-Identifier: Apache-2.0
/**
 * Keys, certificates and authentication of nodes and operators.
 *
 * <p>Start reading at {@link io.rhizome.node.identity.Identity}, a key pair, then {@link
 * io.rhizome.node.identity.AdmittedMembers}, the membership port. {@code identity.admission}
 * implements that port from policy, which is bootstrapped from the {@link
 * io.rhizome.node.identity.Roster}. {@link io.rhizome.node.identity.MeshTls} authenticates nodes,
 * and {@link io.rhizome.node.identity.AdminGuard} operators.
 */
@NullMarked
package io.rhizome.node.identity;

import org.jspecify.annotations.NullMarked;
