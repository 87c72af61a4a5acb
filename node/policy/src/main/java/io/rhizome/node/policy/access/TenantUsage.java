// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import io.rhizome.node.policy.access.AccessException.Reason;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A tenant's usage of this node. Thread-safe. */
final class TenantUsage {
  private final String tenant;
  private @Nullable TokenBucket requests;
  private @Nullable TokenBucket tokens;
  private int running;

  TenantUsage(String tenant) {
    this.tenant = tenant;
  }

  /** Counts a new request, or throws if it would exceed a limit. */
  synchronized void begin(TenantRules rules, long nowNanos) throws AccessException {
    if (running >= rules.concurrency()) {
      throw new AccessException(
          Reason.TOO_MANY,
          "tenant '%s' has %d requests running at this node, as many as it may"
              .formatted(tenant, running));
    }
    requests = TokenBucket.of(requests, rules.rate(), rules.burst(), nowNanos);
    if (requests != null && !requests.tryAcquire(nowNanos)) {
      throw new AccessException(
          Reason.TOO_MANY,
          String.format(
              Locale.ROOT,
              "tenant '%s' is over its %s requests a second at this node",
              tenant,
              rules.rate()));
    }
    running++;
  }

  /** Refuses a request for a language model if the tokens of this minute are used up. */
  synchronized void requireTokens(TenantRules rules, long nowNanos) throws AccessException {
    TokenBucket left = tokens(rules, nowNanos);
    if (left != null && !left.hasToken(nowNanos)) {
      String why =
          String.format(
              Locale.ROOT,
              "tenant '%s' used up its %.0f tokens a minute at this node",
              tenant,
              rules.tokensPerMinute());
      throw new AccessException(Reason.TOO_MANY, why, left.waitNanos(nowNanos));
    }
  }

  /** Charges the tokens that a response used. */
  synchronized void countTokens(TenantRules rules, long count, long nowNanos) {
    TokenBucket left = tokens(rules, nowNanos);
    if (left != null) {
      left.charge(count, nowNanos);
    }
  }

  /** The tokens left of this minute; null if there is no limit. */
  private @Nullable TokenBucket tokens(TenantRules rules, long nowNanos) {
    double most = rules.tokensPerMinute();
    tokens = TokenBucket.of(tokens, most / 60, most, nowNanos);
    return tokens;
  }

  /** Records the end of a request. */
  synchronized void end() {
    running--;
  }
}
