// SPDX-License-Identifier: Apache-2.0
/**
 * A bounded queue on disk for spans, alerts and results that must outlast an outage, and its one
 * sender. Depends only on {@code outbound} and {@code runtime}. Start reading at {@link
 * io.rhizome.node.base.queue.DiskQueue}, then {@link io.rhizome.node.base.queue.SendSchedule}.
 */
@NullMarked
package io.rhizome.node.base.queue;

import org.jspecify.annotations.NullMarked;
