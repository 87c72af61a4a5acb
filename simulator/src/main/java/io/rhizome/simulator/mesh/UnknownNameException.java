// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

/** A scenario or one of its files uses a name that nothing declares. */
public final class UnknownNameException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final String name;
  private final Source source;

  /** The kinds of file that may use a name. */
  public enum Source {
    SCENARIO,
    TRACE,
    GRAPH_FILE
  }

  UnknownNameException(String name, Source source, String message) {
    super(message);
    this.name = name;
    this.source = source;
  }

  /** Returns the same error for a name that a trace uses. */
  UnknownNameException inTrace() {
    return new UnknownNameException(name, Source.TRACE, String.valueOf(getMessage()));
  }

  /** Returns the kind of file that uses the name. */
  public Source source() {
    return source;
  }

  /** Returns the name as it was written. */
  public String name() {
    return name;
  }
}
