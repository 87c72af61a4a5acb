// SPDX-License-Identifier: Apache-2.0
/**
 * Shares the rows of one large request among several holders. Has no IO, and time is passed in.
 * Depends on the views and candidates of routing. Start with {@link
 * io.rhizome.scheduler.share.SharePlan}.
 */
@NullMarked
package io.rhizome.scheduler.share;

import org.jspecify.annotations.NullMarked;
