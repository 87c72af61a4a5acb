// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.io.IOException;

/** Thrown if a file's content does not match its manifest. The file must not be used. */
public final class DamagedFileException extends IOException {
  private static final long serialVersionUID = 1L;

  /** The message names the file, the expected value and the actual value. */
  public DamagedFileException(String message) {
    super(message);
  }
}
