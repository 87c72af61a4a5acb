// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

/** The temporary names under which Ollama pulls a copy of a model from its node. */
public final class ArrivingCopies {
  /**
   * The namespace under which Ollama has a model while a copy arrives. The node offers no such
   * model.
   */
  public static final String PREFIX = "rhizome-arriving-";

  private ArrivingCopies() {}

  /** Returns whether one of Ollama's names is that of a copy which has not arrived yet. */
  public static boolean isArriving(String ownName) {
    return ownName.startsWith("127.0.0.1:") && ownName.contains("/" + PREFIX);
  }
}
