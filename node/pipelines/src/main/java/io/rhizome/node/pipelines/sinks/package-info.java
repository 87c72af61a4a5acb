// SPDX-License-Identifier: Apache-2.0
/**
 * The sinks of pipelines: a queue on disk for each, its delivery to a broker or a webhook, and the
 * state that a broker retains. Depends on {@code pipelines.mqtt}, {@code problem}, {@code queue},
 * {@code resources} and {@code secret}. Start reading at {@link
 * io.rhizome.node.pipelines.sinks.SinkQueue}.
 */
@NullMarked
package io.rhizome.node.pipelines.sinks;

import org.jspecify.annotations.NullMarked;
