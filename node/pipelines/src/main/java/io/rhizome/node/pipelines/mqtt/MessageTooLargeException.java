// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import java.io.IOException;

/** A message exceeds the broker's limit, as far as the broker tells. */
final class MessageTooLargeException extends IOException {
  private static final long serialVersionUID = 1;

  MessageTooLargeException(String message) {
    super(message);
  }
}
