// SPDX-License-Identifier: Apache-2.0
/**
 * The sinks of pipelines: a queue on disk for each, and its delivery to a broker or a webhook.
 * Depends on {@code pipelines.mqtt}, {@code problem}, {@code queue}, {@code resources} and {@code
 * secret}. Start reading at {@link io.rhizome.node.features.pipelines.sinks.SinkQueue}.
 */
@NullMarked
package io.rhizome.node.features.pipelines.sinks;

import org.jspecify.annotations.NullMarked;
