// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import com.fasterxml.jackson.databind.node.BooleanNode;
import io.rhizome.node.base.runtime.NodeRuntime;

/**
 * Reads a former owner's queued messages, without a broker. All are late, because another node runs
 * the newer ones.
 */
public final class QueueSource implements InputSource {
  private final MessageQueues queues;
  private final InputMemory.Share memory;
  private final NodeRuntime runtime;

  public QueueSource(MessageQueues queues, InputMemory memory, NodeRuntime runtime) {
    this.queues = queues;
    this.memory = memory.newShare();
    this.runtime = runtime;
  }

  @Override
  public void read(Receiver receiver) throws InterruptedException {
    MessageBuffer buffer =
        new MessageBuffer(queues, memory, receiver::onDropped, runtime::nanos, runtime::wallMillis);
    try {
      while (true) {
        receiver.receive(buffer.take().withMark(SourceInput.LATE, BooleanNode.TRUE));
      }
    } finally {
      buffer.close();
    }
  }

  @Override
  public void close() {
    memory.close();
  }
}
