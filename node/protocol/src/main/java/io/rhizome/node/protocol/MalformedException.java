// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Thrown for bytes that do not follow their format. The message gives the location and the reason.
 */
public final class MalformedException extends Exception {
  private static final long serialVersionUID = 1L;

  private final @Nullable Reason reason;

  public MalformedException(String message) {
    this(null, message, null);
  }

  public MalformedException(String message, Throwable cause) {
    this(null, message, cause);
  }

  public MalformedException(@Nullable Reason reason, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  public Set<Reason> reasons() {
    return reason == null ? Set.of() : Set.of(reason);
  }
}
