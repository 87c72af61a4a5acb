// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.Optional;
import java.util.Set;

/**
 * A sender of requests with fixed rights.
 *
 * @param models the models that it may use; empty for all
 * @param sites the sites at which its requests may run; empty for all
 */
public record FakeRequester(
    String tenant,
    Set<String> models,
    Set<String> sites,
    Priority priority,
    long deadlineNanos,
    Prompt prompt,
    RequestStats stats)
    implements Requester {
  public FakeRequester(
      String tenant,
      Set<String> models,
      Set<String> sites,
      Priority priority,
      long deadlineNanos,
      Prompt prompt) {
    this(tenant, models, sites, priority, deadlineNanos, prompt, new RequestStats(0));
  }

  public FakeRequester(
      String tenant, Set<String> models, Set<String> sites, Priority priority, long deadlineNanos) {
    this(tenant, models, sites, priority, deadlineNanos, Prompt.NONE);
  }

  public FakeRequester(String tenant, Set<String> models, Set<String> sites) {
    this(tenant, models, sites, Priority.STANDARD, Long.MAX_VALUE);
  }

  public static final FakeRequester ANONYMOUS = of("");

  public static FakeRequester of(String tenant) {
    return new FakeRequester(tenant, Set.of(), Set.of());
  }

  FakeRequester with(Prompt other) {
    return new FakeRequester(tenant, models, sites, priority, deadlineNanos, other);
  }

  @Override
  public boolean reserve(int bytes) {
    return bytes <= 1 << 20;
  }

  @Override
  public boolean mayUse(String model) {
    return models.isEmpty() || models.contains(model);
  }

  @Override
  public Optional<String> checkSite(String site) {
    return sites.isEmpty() || sites.contains(site) ? Optional.empty() : Optional.of("excluded");
  }
}
