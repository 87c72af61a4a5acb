// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

/** Reports an unauthorized or malformed request. */
final class SenderRefusedException extends Exception {
  private static final long serialVersionUID = 1;

  SenderRefusedException(String message) {
    super(message);
  }

  SenderRefusedException(String message, Throwable cause) {
    super(message, cause);
  }
}
