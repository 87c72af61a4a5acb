// SPDX-License-Identifier: Apache-2.0
/**
 * A bounded queue on disk for spans, alerts and results that must outlast an outage, and its one
 * sender. Depends only on {@code outbound} and {@code runtime}. Start reading at {@link
 * io.rhizome.node.queue.DiskQueue}, then {@link io.rhizome.node.queue.SendSchedule}.
 */
@NullMarked
package io.rhizome.node.queue;

import org.jspecify.annotations.NullMarked;
