// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import java.io.IOException;

/** A {@link DiskQueue} has no room for a batch, and has stored none of it. */
public final class QueueFullException extends IOException {
  private static final long serialVersionUID = 1;

  QueueFullException(String message) {
    super(message);
  }
}
