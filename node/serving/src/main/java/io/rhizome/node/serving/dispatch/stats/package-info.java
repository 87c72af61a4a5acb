// SPDX-License-Identifier: Apache-2.0
/**
 * The counters that requests update and that metrics, status and the overview read. Depends on
 * {@code serving.reply}. Start reading at {@link
 * io.rhizome.node.serving.dispatch.stats.RequestCounters}.
 */
@NullMarked
package io.rhizome.node.serving.dispatch.stats;

import org.jspecify.annotations.NullMarked;
