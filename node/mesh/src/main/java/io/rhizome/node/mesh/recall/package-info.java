// SPDX-License-Identifier: Apache-2.0
/**
 * The feature that makes the memory of absent members last: it saves the sightings, asks peers for
 * those that this node lacks, and reports who is away.
 *
 * <p>Start reading at {@link io.rhizome.node.mesh.recall.MembersFeature}. Depends on no other
 * feature.
 *
 * <p>An absent node: {@code MembersFeature} -> {@code Sightings}, and {@code SightingInquiry} -> a
 * peer's {@code SightingService}; read by {@code KnownMembers} and {@code AbsentHolders}.
 */
@NullMarked
package io.rhizome.node.mesh.recall;

import org.jspecify.annotations.NullMarked;
