// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.scheduler.LinkState;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Drives the periodic measurements, and stores and exchanges link usage. Thread-safe; blocks. */
public final class SiteMonitor implements AutoCloseable {
  /** The period of {@link #tick}. */
  public static final Duration TICK = Duration.ofSeconds(1);

  private static final int MEASURE_TICKS = 5;
  private static final int SITE_EXCHANGE_TICKS = 5;
  private static final int MESH_EXCHANGE_TICKS = 30;
  private static final int SAVE_TICKS = 30;

  private final SiteAccounts accounts;
  private final LocalInventory inventory;
  private final Supplier<MembershipView> membership;
  private final Consumer<NodeId> exchange;
  private final Consumer<Map<String, LinkState>> avoidedLinks;
  private final NodeRuntime runtime;
  private long sampledNanos;
  private long ticks;
  private boolean closed;

  /**
   * Creates the monitor.
   *
   * @param exchange starts an exchange of link usage with a peer
   * @param avoidedLinks receives the links that are not open, now and after each tick
   */
  public SiteMonitor(
      SiteAccounts accounts,
      LocalInventory inventory,
      Supplier<MembershipView> membership,
      Consumer<NodeId> exchange,
      Consumer<Map<String, LinkState>> avoidedLinks,
      NodeRuntime runtime) {
    this.accounts = accounts;
    this.inventory = inventory;
    this.membership = membership;
    this.exchange = exchange;
    this.avoidedLinks = avoidedLinks;
    this.runtime = runtime;
    sampledNanos = runtime.nanos();
    avoidedLinks.accept(accounts.avoidedLinks());
  }

  /** Runs the work that is due. */
  public synchronized void tick() {
    if (closed) {
      return;
    }
    ticks++;
    sampleTraffic();
    avoidedLinks.accept(accounts.avoidedLinks());
    if (ticks % MEASURE_TICKS == 0) {
      inventory.measure(sampledNanos);
    }
    if (ticks % SITE_EXCHANGE_TICKS == 0) {
      exchangeWithOneOf(peers(true));
    }
    // On average one node of the site calls out, because the exchange itself uses metered links.
    if (ticks % MESH_EXCHANGE_TICKS == 0 && runtime.random().nextInt(peers(true).size() + 1) == 0) {
      callOtherSite();
    }
    if (ticks % SAVE_TICKS == 0) {
      accounts.save();
    }
  }

  private void sampleTraffic() {
    long now = runtime.nanos();
    accounts.sample(now - sampledNanos);
    sampledNanos = now;
  }

  private List<NodeId> peers(boolean inSite) {
    MembershipView view = membership.get();
    return view.members().values().stream()
        .filter(member -> member.status().usable() && !member.id().equals(view.self()))
        .map(Member::id)
        .filter(id -> accounts.isInSite(id) == inSite)
        .toList();
  }

  /** A leaf keeps to one peer, so that it needs one connection. */
  private void callOtherSite() {
    List<NodeId> peers = peers(false).stream().filter(accounts::mayCall).toList();
    if (accounts.isOwnSiteLeaf()) {
      long own = membership.get().self().prefix();
      peers.stream().min(Comparator.comparingLong(peer -> peer.prefix() ^ own)).ifPresent(exchange);
    } else {
      exchangeWithOneOf(peers);
    }
  }

  private void exchangeWithOneOf(List<NodeId> peers) {
    if (!peers.isEmpty()) {
      exchange.accept(peers.get(runtime.random().nextInt(peers.size())));
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    sampleTraffic();
    accounts.save();
  }
}
