// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import org.jspecify.annotations.Nullable;

/** The tenants and models that a node's enrollment lets it serve. Immutable. */
public interface ServingRights {
  /**
   * Returns why the node must not get such requests, or null if it may.
   *
   * @param tenant as in {@link RouteRules.Subject}
   */
  @Nullable String denialReason(@Nullable String tenant, String model);

  /** The rights that do not depend on a request. */
  enum Fixed implements ServingRights {
    /** Allows every request. */
    ALL,
    /** Allows none, because the node may be one with limits. */
    UNKNOWN;

    @Override
    public @Nullable String denialReason(@Nullable String tenant, String model) {
      return this == ALL ? null : "its rights are unknown";
    }
  }
}
