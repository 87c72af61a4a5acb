// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.policy.access.AccessException.Reason;
import org.jspecify.annotations.Nullable;

/**
 * An authenticated or anonymous client. Immutable.
 *
 * @param tenant the tenant whose limits apply; empty if anonymous
 * @param origin the request's origin region; may be empty
 * @param role the key's role; null if anonymous
 * @param key the key that the client showed, if any
 */
public record Caller(String tenant, String origin, @Nullable Role role, @Nullable ApiKey key) {
  /** Creates a caller that showed no key. */
  public Caller(String tenant, String origin, @Nullable Role role) {
    this(tenant, origin, role, null);
  }

  /** Returns the id of the key of a paired computer; empty for other callers. */
  public String pairedKey() {
    return key != null && key.isPaired() ? key.id() : "";
  }

  /** Creates a caller without a key, for a port that requires none. */
  static Caller anonymous(String origin) {
    return new Caller("", origin, null);
  }

  /** Checks a permission. Anonymous callers have all except {@code READ_POLICY}. */
  void require(Permission permission) throws AccessException {
    if (role != null && !role.may(permission)) {
      throw new AccessException(
          Reason.NOT_ALLOWED,
          "an API key of role %s is not for %s; ask an operator for one of another role"
              .formatted(role, permission));
    }
    if (role == null && permission == Permission.READ_POLICY) {
      throw new AccessException(
          Reason.NO_KEY,
          "%s needs an operator's proof or a viewer's API key".formatted(permission));
    }
  }
}
