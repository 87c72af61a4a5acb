// SPDX-License-Identifier: Apache-2.0
/**
 * Parallel download of a file's chunks from several peers. Start with {@link
 * io.rhizome.store.swarm.Download}. Time, randomness, peers and responses are passed in.
 */
@NullMarked
package io.rhizome.store.swarm;

import org.jspecify.annotations.NullMarked;
