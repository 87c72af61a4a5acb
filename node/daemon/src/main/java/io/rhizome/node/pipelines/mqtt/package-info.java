// SPDX-License-Identifier: Apache-2.0
/**
 * Connections to MQTT brokers, through HiveMQ's client. Depends on {@code resources} and {@code
 * secret}. Start reading at {@link io.rhizome.node.pipelines.mqtt.BrokerConnection}.
 */
@NullMarked
package io.rhizome.node.pipelines.mqtt;

import org.jspecify.annotations.NullMarked;
