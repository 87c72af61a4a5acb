// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.policy.access.AccessException;
import java.util.List;

/** Authorizes requests against this node's copy of the policy. Thread-safe; does not block. */
@FunctionalInterface
public interface ModelAccess {
  /**
   * Throws unless the tenant may use the model now.
   *
   * @param tenant empty for anonymous requests
   * @param names all names by which policy may refer to the model, the requested name first
   */
  void requireModel(String tenant, List<String> names) throws AccessException;
}
