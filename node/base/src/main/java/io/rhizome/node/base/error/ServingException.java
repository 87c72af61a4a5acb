// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.error;

import org.jspecify.annotations.Nullable;

/** A failure that its client may see. Each subject has a subclass, which knows its error. */
public abstract class ServingException extends Exception {
  private static final long serialVersionUID = 1L;

  protected ServingException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** Creates an exception without a stack trace, for failures that any client can cause often. */
  protected ServingException(String message) {
    super(message, null, false, false);
  }

  /** Returns the error for the client. */
  public abstract ServingError error();
}
