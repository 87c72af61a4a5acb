// SPDX-License-Identifier: Apache-2.0
/**
 * Carries gossip over the mesh port if UDP does not pass, and tells it of sites and links. Start
 * reading at {@code GossipStreams}.
 */
@NullMarked
package io.rhizome.node.mesh.gossip;

import org.jspecify.annotations.NullMarked;
