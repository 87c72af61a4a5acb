// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pairing;

import io.rhizome.client.calls.NodeAddress;
import io.rhizome.node.mesh.discovery.JmdnsMulticast;
import io.rhizome.node.mesh.discovery.Multicast;
import io.rhizome.node.mesh.discovery.SystemInterfaces;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Searches this machine's networks for nodes by multicast DNS, until it is closed. */
public final class LanSearch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LanSearch.class);
  private static final Duration PERIOD = Duration.ofSeconds(4);

  /** A machine with containers may have hundreds of addresses. */
  private static final int MAX_NETWORKS = 4;

  private final CountDownLatch closed = new CountDownLatch(1);

  private LanSearch() {}

  /** Starts a search. The listener gets unverified claims on any thread, and must not block. */
  public static LanSearch start(Consumer<Multicast.Announcement> listener) {
    LanSearch search = new LanSearch();
    SystemInterfaces interfaces = new SystemInterfaces();
    Stream.concat(Stream.of(interfaces.routed(false)), interfaces.all().stream())
        .filter(Objects::nonNull)
        .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
        .distinct()
        .limit(MAX_NETWORKS)
        .forEach(address -> {
          Thread thread = new Thread(() -> search.run(address, listener), "rhizome-search");
          thread.setDaemon(true);
          thread.start();
        });
    return search;
  }

  private void run(InetAddress from, Consumer<Multicast.Announcement> listener) {
    Consumer<Multicast.Announcement> ofOtherMachines =
        heard -> {
          if (!NodeAddress.isLoopback(heard.address().host())) {
            listener.accept(heard);
          }
        };
    try (Multicast.Session session =
        JmdnsMulticast.listen(from, "search-" + UUID.randomUUID(), ofOtherMachines)) {
      do {
        session.search();
      } while (!closed.await(PERIOD.toMillis(), TimeUnit.MILLISECONDS));
    } catch (IOException e) {
      log.debug("no multicast from {}: {}", from.getHostAddress(), e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns at once. */
  @Override
  public void close() {
    closed.countDown();
  }
}
