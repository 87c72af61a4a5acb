// SPDX-License-Identifier: Apache-2.0
/**
 * The swarm in which nodes copy a file. Start with {@link io.rhizome.store.swarm.Download}, the
 * fetching side; {@link io.rhizome.store.swarm.Audience} is the giving side. Time, randomness,
 * peers and responses are passed in.
 */
@NullMarked
package io.rhizome.store.swarm;

import org.jspecify.annotations.NullMarked;
