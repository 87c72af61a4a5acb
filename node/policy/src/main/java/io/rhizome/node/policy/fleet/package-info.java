// SPDX-License-Identifier: Apache-2.0
/**
 * Relates resource documents to the nodes and models that a mesh has: the warnings of {@code
 * apply}, and the documents that the rollout commands write. The command line and the REST API
 * share both.
 *
 * <p>Start reading at {@link io.rhizome.node.policy.fleet.ApplyWarnings}. Depends on {@code
 * resources} and on the lists of members. Does no IO.
 */
@NullMarked
package io.rhizome.node.policy.fleet;

import org.jspecify.annotations.NullMarked;
