// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

/** Takes the messages of a connection, in order and on its event loop. No method may block. */
public interface Subscriber {
  /**
   * The messages that a broker of MQTT 5 may send ahead of their acknowledgements. Mosquitto sends
   * only 20 unless it is told, so a burst would overflow its queue before the node sees it.
   */
  int MAX_UNACKNOWLEDGED = 2_000;

  /** The treatment of a payload that is about to arrive. */
  enum Intake {
    READ,
    /** The payload is discarded as it arrives, and the message is passed on without it. */
    SKIP,
    /** The whole message is discarded. Only for QoS 0. */
    DROP,
    /** The connection stops reading. It asks again after each acknowledgement, and each second. */
    WAIT
  }

  Intake admit(BrokerMessage.Head head);

  /** Takes the message that was admitted last. */
  void onMessage(BrokerMessage message);
}
