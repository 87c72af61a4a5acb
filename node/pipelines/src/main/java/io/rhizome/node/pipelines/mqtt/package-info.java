// SPDX-License-Identifier: Apache-2.0
/**
 * A client for the part of MQTT 3.1.1 and 5 that pipelines use. Client libraries hold each message
 * in memory before they pass it on, and count only whole packets as a sign of life; this client
 * does neither. Depends on {@code events}, {@code identity}, {@code outbound}, {@code problem},
 * {@code queue}, {@code resources} and {@code secret}. Start reading at {@link
 * io.rhizome.node.pipelines.mqtt.BrokerConnection}.
 *
 * <p>A message from a broker: {@code MqttSource} -> {@code BrokerConnection} -> {@code
 * SessionDriver} -> {@code BrokerSession} -> {@code PacketReader}, which reads a payload only if
 * {@code InputMemory} has room; {@code MessageIds} gives the id, and {@code MessageIdKeeper}
 * carries it to the next owner. {@code SessionWatch} reports a session that the broker has lost.
 */
@NullMarked
package io.rhizome.node.pipelines.mqtt;

import org.jspecify.annotations.NullMarked;
