// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.models.names.ResponseComparer;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.scheduler.rollout.Agreement;
import io.rhizome.scheduler.rollout.RolloutPlan;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the requests that run on both versions, and sums their differences between two rounds.
 * One such request runs at a time, so a slow version cannot make them pile up. Thread-safe.
 */
final class ComparisonMeter implements ResponseComparer {
  private static final Logger log = LoggerFactory.getLogger(ComparisonMeter.class);

  /** Bounds the extra work of a busy node. A trial needs only a few hundred comparisons. */
  static final int MAX_PER_ROUND = 20;

  private final RolloutPlan plan;
  private final ResponseComparison comparison;
  private final AtomicBoolean running = new AtomicBoolean();
  private final AtomicInteger selected = new AtomicInteger();
  private final AtomicLong comparable = new AtomicLong();
  private final AtomicReference<Agreement> compared = new AtomicReference<>(Agreement.EMPTY);
  private final NodeRuntime runtime;

  ComparisonMeter(RolloutPlan plan, ResponseComparison comparison, NodeRuntime runtime) {
    this.plan = plan;
    this.comparison = comparison;
    this.runtime = runtime;
  }

  @Override
  public boolean select() {
    comparable.incrementAndGet();
    if (runtime.random().nextInt(100) >= comparison.percent()
        || selected.get() >= MAX_PER_ROUND
        || !running.compareAndSet(false, true)) {
      return false;
    }
    selected.incrementAndGet();
    return true;
  }

  @Override
  public long otherThan(long version) {
    return version == plan.to() ? plan.from() : plan.to();
  }

  @Override
  public void compare(long version, byte[] answer, byte[] otherAnswer) {
    try {
      ModelInferResponse first = RawMessages.inferResponse(answer);
      ModelInferResponse second = RawMessages.inferResponse(otherAnswer);
      // After a fallback, both answers are of the same version.
      if (!first.getModelVersion().equals(second.getModelVersion())) {
        double difference =
            version == plan.to()
                ? comparison.difference(second, first)
                : comparison.difference(first, second);
        compared.accumulateAndGet(new Agreement(0, 1, difference), Agreement::plus);
      }
    } catch (IOException | IllegalArgumentException e) {
      log.debug("a malformed answer is not compared: {}", e.getMessage());
    }
  }

  @Override
  public void release() {
    running.set(false);
  }

  /** Returns the counts and resets them. */
  Agreement drain() {
    selected.set(0);
    return compared.getAndSet(Agreement.EMPTY).plus(new Agreement(comparable.getAndSet(0), 0, 0));
  }
}
