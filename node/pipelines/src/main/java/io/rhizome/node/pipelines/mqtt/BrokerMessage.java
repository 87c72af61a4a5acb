// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import com.google.protobuf.ByteString;

/**
 * A message from a broker.
 *
 * @param payload empty if the subscriber had it skipped
 * @param serial tells the message from others with the same topic and payload. It stays the same if
 *     the broker sends the message again.
 * @param acknowledge tells the broker to forget the message, and resumes a connection that waits.
 *     It does not block, and does nothing after the connection has ended.
 */
public record BrokerMessage(Head head, ByteString payload, String serial, Runnable acknowledge) {

  /**
   * The part of a PUBLISH packet that comes before the payload.
   *
   * @param number the packet identifier; 0 at QoS 0
   * @param duplicate true if the broker has tried to send the message before
   * @param retained true if the broker sends a stored message to a new subscription
   */
  public record Head(
      String topic, int payloadBytes, int number, boolean duplicate, boolean retained) {
    public boolean isAtMostOnce() {
      return number == 0;
    }
  }
}
