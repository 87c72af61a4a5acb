// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.conversation;

import io.rhizome.scheduler.Prefill;

/**
 * A baseline for routers of engines: the least product of the prompt's uncached share and the
 * holder's requests, the new one included.
 */
public final class LeastUncached extends LeastRunning {
  @Override
  public String name() {
    return "least_uncached";
  }

  @Override
  double cost(int requests, Prefill prefill) {
    return (1 - prefill.cachedShare()) * requests;
  }
}
