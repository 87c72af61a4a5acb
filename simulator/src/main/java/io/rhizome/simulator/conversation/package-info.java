// SPDX-License-Identifier: Apache-2.0
/**
 * Simulates engines for language models, and fits them to recordings of real ones. Start with
 * {@link io.rhizome.simulator.conversation.BatchingEngine}.
 */
@NullMarked
package io.rhizome.simulator.conversation;

import org.jspecify.annotations.NullMarked;
