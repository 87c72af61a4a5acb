// SPDX-License-Identifier: Apache-2.0
/**
 * A client for the part of MQTT 3.1.1 and 5 that pipelines use. Client libraries hold each message
 * in memory before they pass it on, and count only whole packets as a sign of life; this client
 * does neither. Depends on {@code outbound}, {@code resources} and {@code secret}. Start reading at
 * {@link io.rhizome.node.features.pipelines.mqtt.BrokerConnection}.
 */
@NullMarked
package io.rhizome.node.features.pipelines.mqtt;

import org.jspecify.annotations.NullMarked;
