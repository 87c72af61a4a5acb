// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

/**
 * A message to publish at QoS 1.
 *
 * @param retained true if the broker is to keep it for later subscribers; if it is empty, the
 *     broker forgets the topic's message
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Publication(String topic, byte[] payload, boolean retained) {}
