// SPDX-License-Identifier: Apache-2.0
/**
 * The feature that follows changes of keys: it records enrollments of operators and revocations,
 * replaces the signatures of revoked operators, certifies paired machines, renews the host
 * certificates of hosts, and exports the expiry of certificates.
 *
 * <p>Start reading at {@link io.rhizome.node.policy.trust.TrustFeature}. Depends on no other
 * feature.
 */
@NullMarked
package io.rhizome.node.policy.trust;

import org.jspecify.annotations.NullMarked;
