// SPDX-License-Identifier: Apache-2.0
/**
 * Replays recorded conversations on the simulator's engines. Start reading at {@link
 * io.rhizome.simulator.experiment.conversation.TraceReplay}.
 */
@NullMarked
package io.rhizome.simulator.experiment.conversation;

import org.jspecify.annotations.NullMarked;
