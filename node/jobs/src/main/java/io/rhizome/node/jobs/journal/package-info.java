// SPDX-License-Identifier: Apache-2.0
/**
 * One node's files of jobs: their items, uploads in progress and large answers. Depends only on the
 * values in {@code io.rhizome.node.jobs}. Start at {@link io.rhizome.node.jobs.journal.Journal}.
 */
@NullMarked
package io.rhizome.node.jobs.journal;

import org.jspecify.annotations.NullMarked;
