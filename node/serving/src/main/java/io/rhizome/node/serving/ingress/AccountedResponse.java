// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.policy.access.Access.Permit;
import io.rhizome.node.serving.response.EndedRequest;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The last listener before a request's sender. It ends the request's statistics, and gives them to
 * the tenant's quota and to the counters. That happens before the client sees the end, so its next
 * request finds the accounts up to date.
 */
final class AccountedResponse extends ForwardingListener {
  private final Ingress.Dependencies parts;
  private final Sender sender;
  private volatile RequestStats stats;

  /** Null once the request has ended. */
  private final AtomicReference<@Nullable Permit> permit = new AtomicReference<>(() -> {});

  AccountedResponse(
      Ingress.Dependencies parts, RequestStats stats, Sender sender, ResponseListener client) {
    super(client);
    this.parts = parts;
    this.stats = stats;
    this.sender = sender;
  }

  /** Replaces the statistics by those of the model that has the last word. */
  void setStats(RequestStats chosen) {
    stats = chosen;
  }

  /** Takes the duty to end the tenant's permit. */
  void keep(Permit admitted) {
    permit.set(admitted);
  }

  @Override
  public void onResponse(Response response) {
    stats.onResponse(response.timing(), parts.runtime().nanos());
    end(null);
    super.onResponse(response);
  }

  @Override
  public void onCompleted() {
    end(null);
    super.onCompleted();
  }

  @Override
  public void onFailed(ServingError error) {
    end(error);
    super.onFailed(error);
  }

  private void end(@Nullable ServingError error) {
    Permit held = permit.getAndSet(null);
    if (held == null) {
      return;
    }
    held.end();
    stats.end(error, parts.runtime().nanos());
    if (stats.isCharged()) {
      parts
          .access()
          .countTokens(stats.caller().tenant(), stats.inputTokens() + stats.outputTokens());
    }
    EndedRequest record = parts.serving().counters().add(stats);
    if (sender instanceof Sender.Bench bench) {
      bench.onEnded().accept(record);
    }
  }
}
