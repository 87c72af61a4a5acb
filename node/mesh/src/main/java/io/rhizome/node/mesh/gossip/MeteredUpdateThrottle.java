// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.gossip;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.transport.LinkProfiles;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Throttles a periodic exchange with random peers. Across a metered link, a site gets a subject's
 * state only if it has changed, or as a heartbeat; the site's nodes pass it on. Thread-safe.
 */
public final class MeteredUpdateThrottle {
  private final LinkProfiles links;
  private final LongSupplier nanoTime;

  /** By site and subject. */
  private final Map<List<String>, Sent> sent = new ConcurrentHashMap<>();

  private record Sent(Object state, long dueNanos) {}

  public MeteredUpdateThrottle(LinkProfiles links, LongSupplier nanoTime) {
    this.links = links;
    this.nanoTime = nanoTime;
  }

  /**
   * Starts an exchange, unless the link is metered and the peer's site has got an equal state
   * within {@code heartbeat}. An exchange that fails does not count.
   */
  public void send(
      NodeId peer,
      String subject,
      Object state,
      Duration heartbeat,
      Supplier<CompletableFuture<?>> exchange) {
    if (!links.to(peer).isMetered()) {
      var _ = exchange.get();
      return;
    }
    long now = nanoTime.getAsLong();
    sent.values().removeIf(old -> now - old.dueNanos() >= 0);
    List<String> key = List.of(links.traffic().siteOf(peer), subject);
    Sent last = sent.get(key);
    if (last == null || !last.state().equals(state)) {
      Sent next = new Sent(state, now + heartbeat.toNanos());
      sent.put(key, next);
      var _ =
          exchange
              .get()
              .whenComplete((done, error) -> {
                if (error != null) {
                  sent.remove(key, next);
                }
              });
    }
  }
}
