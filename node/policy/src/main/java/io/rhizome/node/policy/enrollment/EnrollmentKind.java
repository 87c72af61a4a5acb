// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.ResourceKey;
import java.util.Arrays;
import java.util.Optional;

/** The resource kinds that define membership. None can be applied from a file. */
public enum EnrollmentKind {
  /** An enrolled node, named by its id. */
  NODE("Node"),
  /** An operator, named by its id. */
  OPERATOR("Operator"),
  /** A join token, named by its id. */
  TOKEN("Token"),
  /** A permanently revoked key, named by its id. */
  REVOKED("Revoked"),
  /** The gossip secret, a singleton. */
  MESH_KEY("MeshKey"),
  /** The mesh's bootstrap record, an immutable singleton. */
  FOUNDING("Founding"),
  /** The root of all signatures in a protected mesh, an immutable singleton. */
  PROTECTION("Protection");

  /** The name of singleton resources. */
  static final String ONLY = "mesh";

  private final String text;

  EnrollmentKind(String text) {
    this.text = text;
  }

  /** Returns the kind's name in policy. */
  public String text() {
    return text;
  }

  /** Parses a kind name. */
  public static Optional<EnrollmentKind> of(String text) {
    return Arrays.stream(values()).filter(kind -> kind.text.equals(text)).findFirst();
  }

  /** The resource of that name. */
  public ResourceKey key(String name) {
    return new ResourceKey(text, name);
  }

  /** The resource of that node or operator. */
  public ResourceKey key(NodeId id) {
    return key(id.toString());
  }

  /** Returns the key of a singleton kind's resource. */
  public ResourceKey only() {
    return key(ONLY);
  }
}
