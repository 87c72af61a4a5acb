// SPDX-License-Identifier: Apache-2.0
/**
 * What this node knows of the other members: status, suspicions, links and sites. Start reading at
 * {@code MemberTable}.
 */
@NullMarked
package io.rhizome.gossip.swim.members;

import org.jspecify.annotations.NullMarked;
