// SPDX-License-Identifier: Apache-2.0
/**
 * Replays conversations on engines with prefix caches, routed by the classes of the scheduler.
 * Start with {@link io.rhizome.simulator.conversation.TraceReplay}.
 */
@NullMarked
package io.rhizome.simulator.conversation;

import org.jspecify.annotations.NullMarked;
