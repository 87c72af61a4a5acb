// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import io.rhizome.node.mesh.feature.Permission;
import java.util.Arrays;
import java.util.Optional;

/** The role of an API key. No role may change policy. */
public enum Role {
  /** May run inference and read model metadata. */
  CLIENT("client"),
  /** May read everything, but not run inference. */
  VIEWER("viewer");

  private final String text;

  Role(String text) {
    this.text = text;
  }

  /** Returns whether this role grants a permission. */
  public boolean may(Permission permission) {
    return switch (this) {
      case CLIENT ->
          permission == Permission.INFER
              || permission == Permission.MODELS
              || permission == Permission.CONTROL;
      case VIEWER ->
          permission == Permission.MODELS
              || permission == Permission.OBSERVE
              || permission == Permission.READ_POLICY;
    };
  }

  /** Parses a role name. */
  public static Optional<Role> of(String text) {
    return Arrays.stream(values()).filter(role -> role.text.equals(text)).findFirst();
  }

  /** Returns the name used in policy. */
  @Override
  public String toString() {
    return text;
  }
}
