// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.discovery;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.runtime.NodeRuntime;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Announces this node and discovers others of the same mesh by multicast DNS (RFC 6762, 6763). If
 * multicast is unavailable, logs one warning and keeps the configured seeds. Thread-safe; runs on
 * its own thread.
 */
public final class LanDiscovery implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LanDiscovery.class);

  private final Multicast multicast;
  private final String mesh;
  private final String self;
  private final LanSeeds seeds;
  private final ExecutorService worker;
  private @Nullable AutoCloseable open;
  private boolean warned;

  /**
   * Creates a discovery that stays idle until {@link #announceAt}.
   *
   * @param mesh the mesh id, which separates meshes on one network
   * @param self this node's id
   * @param configured seeds that are always included
   * @param seeds receives the full list after each change, on any thread; must not block
   */
  public LanDiscovery(
      String mesh,
      String self,
      List<Endpoint> configured,
      Consumer<List<Endpoint>> seeds,
      NodeRuntime runtime) {
    this(new JmdnsMulticast(), mesh, self, configured, seeds, runtime);
  }

  LanDiscovery(
      Multicast multicast,
      String mesh,
      String self,
      List<Endpoint> configured,
      Consumer<List<Endpoint>> seeds,
      NodeRuntime runtime) {
    this.multicast = multicast;
    this.mesh = mesh;
    this.self = self;
    this.seeds = new LanSeeds(mesh, self, configured, seeds);
    this.worker = Executors.newSingleThreadExecutor(runtime.threads("rhizome-lan"));
  }

  /** Starts announcing this node at an IP address, replacing any previous address. */
  public void announceAt(Endpoint address) {
    run(
        () -> {
          closeSession();
          open(address);
        });
  }

  private void open(Endpoint address) {
    try {
      InetAddress at = InetAddress.getByName(address.host());
      open = multicast.open(mesh, self, at, address.port(), seeds);
      log.info("looking for nodes of this mesh by multicast from {}", address.host());
    } catch (IOException e) {
      if (!warned) {
        log.warn(
            "no multicast from {}, so local nodes cannot be discovered; the"
                + " configured seeds are used: {}",
            address.host(),
            e.getMessage());
      }
      warned = true;
    }
  }

  private void closeSession() {
    AutoCloseable old = open;
    open = null;
    if (old != null) {
      try {
        old.close();
      } catch (Exception e) {
        log.debug("multicast did not end cleanly", e);
      }
    }
  }

  private void run(Runnable step) {
    try {
      worker.execute(step);
    } catch (RejectedExecutionException e) {
      log.debug("closed already");
    }
  }

  /** Returns at once: mDNS goodbyes take seconds, and peers do not need them. */
  @Override
  public void close() {
    run(this::closeSession);
    worker.shutdown();
  }
}
