// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.rhizome.node.policy.PolicyStatus;
import java.util.Locale;
import java.util.function.Supplier;

/** The version and age of this node's policy, and its role. */
public record PolicyMetrics(Supplier<PolicyStatus> policy) {
  public void bindTo(MeterRegistry registry) {
    Gauge.builder("rhizome.policy.version", () -> policy.get().version())
        .description("Policy version here")
        .register(registry);
    Gauge.builder("rhizome.policy.age.seconds", () -> age(policy.get()))
        .description("Time since this node's policy was last confirmed as current; +Inf for never")
        .register(registry);
    for (PolicyStatus.Role role : PolicyStatus.Role.values()) {
      Gauge.builder("rhizome.policy.role", () -> policy.get().role() == role ? 1 : 0)
          .description("1 for the role that this node has in policy")
          .tags("role", role.name().toLowerCase(Locale.ROOT))
          .register(registry);
    }
  }

  private static double age(PolicyStatus status) {
    return status.ageNanos() == Long.MAX_VALUE ? Double.POSITIVE_INFINITY : status.ageNanos() / 1e9;
  }
}
