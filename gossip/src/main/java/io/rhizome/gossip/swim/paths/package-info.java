// SPDX-License-Identifier: Apache-2.0
/**
 * Paths over several links. Members sign a {@code LinkList}, the lists form a {@code LinkGraph},
 * and {@code RelayPathSelector} picks a path for each call. Start reading there. Uses only gossip's
 * value types.
 */
@NullMarked
package io.rhizome.gossip.swim.paths;

import org.jspecify.annotations.NullMarked;
