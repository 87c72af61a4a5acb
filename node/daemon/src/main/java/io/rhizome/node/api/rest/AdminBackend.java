// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import io.rhizome.node.api.AdminChannels;
import io.rhizome.node.identity.OperatorProofs;
import io.rhizome.node.policy.PolicyImage;
import java.util.function.Supplier;

/**
 * The parts of a node that the routes below {@code /admin/v1} use.
 *
 * @param proofs the instance that issues this node's challenges
 * @param mesh the mesh id, which proposals must name
 */
public record AdminBackend(
    AdminChannels channels, OperatorProofs proofs, String mesh, Supplier<PolicyImage> policy) {}
