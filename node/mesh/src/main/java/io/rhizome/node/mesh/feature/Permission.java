// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.feature;

/** A permission that a call on a public port requires. */
public enum Permission {
  /** Running inference. */
  INFER("inference"),
  /** Listing models and reading their metadata. */
  MODELS("descriptions of models"),
  /** Loading and unloading models, if the node allows clients to. */
  CONTROL("loading and unloading models"),
  /** Reading the status, lists and metrics of the node and the mesh. */
  OBSERVE("status, lists and metrics"),
  /** Reading the policy, except for its secrets. */
  READ_POLICY("reading policy");

  private final String text;

  Permission(String text) {
    this.text = text;
  }

  /** Returns a description for error messages. */
  @Override
  public String toString() {
    return text;
  }
}
