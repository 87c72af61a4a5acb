// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.serving.response.StreamHandle;

/** Records what a client asks of its stream. */
abstract class RecordedCall implements StreamHandle {
  int requested;
  boolean cancelled;

  @Override
  public void request(int chunks) {
    requested += chunks;
  }

  @Override
  public void cancel() {
    cancelled = true;
  }
}
