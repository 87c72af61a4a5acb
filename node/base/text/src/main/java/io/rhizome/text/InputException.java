// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

/**
 * Text from a person that cannot be used. The message names the place, the field, the value and the
 * remedy.
 */
public class InputException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception with a message for the author of the input. */
  public InputException(String message) {
    super(message);
  }

  /** Creates an exception with a message and a cause. */
  public InputException(String message, Throwable cause) {
    super(message, cause);
  }
}
