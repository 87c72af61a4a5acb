// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

/**
 * Thrown for bytes that do not follow their format. The message gives the location and the reason.
 */
public final class MalformedException extends Exception {
  private static final long serialVersionUID = 1L;

  public MalformedException(String message) {
    super(message);
  }

  public MalformedException(String message, Throwable cause) {
    super(message, cause);
  }
}
