// SPDX-License-Identifier: Apache-2.0
/**
 * Ways over several links. Members sign a {@code LinkList}, the lists form a {@code LinkGraph}, and
 * {@code WayChoice} picks a way for each call. Start reading there. Uses only gossip's value types.
 */
@NullMarked
package io.rhizome.gossip.swim.ways;

import org.jspecify.annotations.NullMarked;
