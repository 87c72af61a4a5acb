// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.link;

import java.util.function.BooleanSupplier;

/** Takes messages from one site to another. It never calls back before a method has returned. */
public interface Carrier {
  /**
   * Sends a message from the site at which it is. It may be lost without notice.
   *
   * @param senderRuns false once the sender has crashed, which loses what it has not sent yet
   */
  void send(Message message, int to, BooleanSupplier senderRuns, Runnable arrive);

  /** Records that a message ends at the site at which it is. */
  void drop(Message message, DropReason reason);
}
