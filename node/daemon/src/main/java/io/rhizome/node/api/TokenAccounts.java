// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api;

import io.rhizome.node.access.Access;
import io.rhizome.node.access.AccessException;
import io.rhizome.node.api.openai.AnswerMeter;
import io.rhizome.node.serving.ServingError;
import io.rhizome.node.serving.TokenCounters;
import java.util.Optional;

/**
 * Applies tenants' token limits and records token usage, for requests and job items. Thread-safe.
 */
public record TokenAccounts(Access access, TokenCounters counters) {
  /** Returns the error for a tenant that may not use tokens now. */
  public Optional<ServingError> refusal(String tenant) {
    try {
      access.requireTokens(tenant);
      return Optional.empty();
    } catch (AccessException e) {
      return Optional.of(ServingError.of(e));
    }
  }

  /** Charges a response, complete or not, to its tenant's limit and to the metrics. */
  public void charge(TokenCounters.User user, AnswerMeter answer) {
    if (answer.hasAnswer()) {
      access.countTokens(user.tenant(), answer.input() + answer.output());
      counters.add(
          user, answer.input(), answer.output(), answer.firstTokenNanos(), answer.outputNanos());
    }
  }
}
