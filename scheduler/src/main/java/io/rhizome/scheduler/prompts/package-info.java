// SPDX-License-Identifier: Apache-2.0
/**
 * Finds the engines that have the start of a prompt in their cache. Each holder indexes the hashes
 * of the prompts that it served, and the entry node asks the holders before it routes a request.
 * Depends on the root package of the scheduler. Start with {@link
 * io.rhizome.scheduler.prompts.PromptLookup}.
 */
@NullMarked
package io.rhizome.scheduler.prompts;

import org.jspecify.annotations.NullMarked;
