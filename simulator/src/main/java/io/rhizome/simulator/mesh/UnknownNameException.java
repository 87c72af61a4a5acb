// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

/** A scenario or one of its files uses a name that nothing declares. */
public final class UnknownNameException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final String name;

  UnknownNameException(String name, String message) {
    super(message);
    this.name = name;
  }

  /** Returns the name as it was written. */
  public String name() {
    return name;
  }
}
