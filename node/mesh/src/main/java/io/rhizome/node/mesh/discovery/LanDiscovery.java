// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.mesh.paths.MemberAddresses;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Announces this node and finds the others of its mesh by multicast DNS (RFC 6762, 6763). Searches
 * again while members are absent, because they may have moved while the network was down. If
 * multicast is unavailable, it logs one warning. Thread-safe; does not block.
 */
public final class LanDiscovery implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LanDiscovery.class);
  private static final Backoff SEARCH_PAUSE_NANOS =
      new Backoff(TimeUnit.SECONDS.toNanos(5), TimeUnit.SECONDS.toNanos(40));
  private static final long WORKER_IDLE_SECONDS = 10;

  private final Multicast multicast;
  private final String mesh;
  private final NodeId self;
  private final BiConsumer<NodeId, Endpoint> found;
  private final ThreadPoolExecutor worker;

  private @Nullable Endpoint address;
  private long pauseNanos;
  private long searchedNanos;

  /* Confined to the worker. */
  private Multicast.@Nullable Session session;
  private boolean warned;

  /**
   * Creates a discovery that stays idle until {@link #update} gives it an address.
   *
   * @param mesh the mesh id, which separates meshes on one network
   * @param found receives the unverified addresses of other nodes, on any thread; must not block
   */
  public LanDiscovery(
      Multicast multicast,
      String mesh,
      NodeId self,
      BiConsumer<NodeId, Endpoint> found,
      NodeRuntime runtime) {
    this.multicast = multicast;
    this.mesh = mesh;
    this.self = self;
    this.found = found;
    worker =
        new ThreadPoolExecutor(
            1,
            1,
            WORKER_IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            runtime.threads("rhizome-lan"));
    worker.allowCoreThreadTimeOut(true);
  }

  /**
   * Returns the address at which a node announces itself, or null if it announces nothing.
   *
   * @param machine the machine's current address
   * @param hasPeers whether the mesh has enrolled another node, or is about to pair one
   */
  public static @Nullable Endpoint addressOf(NodeConfig config, String machine, boolean hasPeers) {
    NodeConfig.Listen listen = config.mesh();
    String host = listen.onAny() ? machine : listen.bind();
    if (NodeAddress.isLoopback(host) || NodeAddress.isLoopback(listen.advertised(machine).host())) {
      return null;
    }
    boolean wanted =
        switch (config.discover()) {
          case AUTO ->
              MemberAddresses.isPrivate(host)
                  && (hasPeers || !config.api().onLoopback() || !config.http().onLoopback());
          case MDNS -> true;
          case NONE -> false;
        };
    return wanted ? new Endpoint(host, listen.port()) : null;
  }

  /**
   * Follows the node's address, and searches if that is due. Call it every few seconds.
   *
   * @param now the address to announce; null for none
   * @param present the members in contact, this node included. They share the searches
   * @param lacksMembers whether an enrolled node is out of contact
   */
  public synchronized void update(
      long nowNanos, @Nullable Endpoint now, int present, boolean lacksMembers) {
    if (worker.isShutdown() || !worker.getQueue().isEmpty()) {
      return;
    }
    if (!Objects.equals(now, address) || !lacksMembers) {
      pauseNanos = SEARCH_PAUSE_NANOS.first();
      searchedNanos = nowNanos;
    }
    if (!Objects.equals(now, address)) {
      address = now;
      worker.execute(() -> reopen(now));
    } else if (now != null && lacksMembers && nowNanos - searchedNanos >= pauseNanos * present) {
      pauseNanos = SEARCH_PAUSE_NANOS.next(pauseNanos);
      searchedNanos = nowNanos;
      worker.execute(() -> search(now));
    }
  }

  private void search(Endpoint at) {
    if (session == null) {
      reopen(at);
      return;
    }
    try {
      session.search();
    } catch (IOException e) {
      warnOnce(at, e);
      reopen(at);
    }
  }

  private void reopen(@Nullable Endpoint at) {
    if (session != null) {
      session.close();
      session = null;
    }
    if (at == null) {
      return;
    }
    try {
      session = multicast.open(new Multicast.Announcement(mesh, self, at), this::onAnnouncement);
      if (!warned) {
        log.info(
            "announcing this node as {} by multicast DNS from {}",
            HostNames.stableName(self),
            at.host());
      }
    } catch (IOException e) {
      warnOnce(at, e);
    }
  }

  private void warnOnce(Endpoint at, IOException e) {
    if (!warned) {
      log.warn(
          "no multicast from {}, so nodes are found only at their seeds and last addresses: {}",
          at.host(),
          e.getMessage());
    }
    warned = true;
  }

  private void onAnnouncement(Multicast.Announcement heard) {
    if (heard.mesh().equals(mesh)
        && !heard.node().equals(self)
        && !NodeAddress.isLoopback(heard.address().host())) {
      found.accept(heard.node(), heard.address());
    }
  }

  /** Returns at once: mDNS goodbyes take seconds, and peers do not need them. */
  @Override
  public synchronized void close() {
    if (address != null && !worker.isShutdown()) {
      worker.execute(() -> reopen(null));
    }
    worker.shutdown();
  }
}
