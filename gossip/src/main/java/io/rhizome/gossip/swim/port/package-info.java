// SPDX-License-Identifier: Apache-2.0
/**
 * What the state machine and its driver exchange: settings, advice, effects, events and counters.
 * Start reading at {@code SwimOutput}.
 */
@NullMarked
package io.rhizome.gossip.swim.port;

import org.jspecify.annotations.NullMarked;
