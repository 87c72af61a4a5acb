// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.view;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Router;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ticks the routers. A router's exception is only logged, because it would cancel the timer that
 * also probes ejected peers and updates the load domains. Thread-safe.
 */
public final class RouterTicks {
  private static final Logger log = LoggerFactory.getLogger(RouterTicks.class);

  private final AtomicBoolean logged = new AtomicBoolean();

  /** Ticks all routers, and returns the ejected peers that are due for a load probe. */
  public List<NodeId> tick(Peers peers, long nowNanos) {
    return peers.onTick(nowNanos, router -> tick(router, nowNanos));
  }

  private void tick(Router router, long nowNanos) {
    try {
      router.onTick(nowNanos);
    } catch (RuntimeException | LinkageError | AssertionError | StackOverflowError defect) {
      if (logged.compareAndSet(false, true)) {
        log.error("router {} failed in onTick; this is logged only once", router.name(), defect);
      }
    }
  }
}
