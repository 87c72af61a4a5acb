// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

/** An engine cannot be attached or detached; the message says why, and the remedy. */
public final class EngineException extends Exception {
  private static final long serialVersionUID = 1L;

  EngineException(String message) {
    super(message);
  }
}
