// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import io.rhizome.node.jobs.cluster.SiteNode;
import io.rhizome.node.jobs.cluster.SitePeer;
import io.rhizome.node.jobs.cluster.StartFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.cache.configuration.Factory;
import javax.net.ssl.SSLContext;
import org.apache.ignite.Ignite;
import org.apache.ignite.configuration.DataRegionConfiguration;
import org.apache.ignite.configuration.DataStorageConfiguration;
import org.apache.ignite.configuration.IgniteConfiguration;
import org.apache.ignite.configuration.SystemDataRegionConfiguration;
import org.apache.ignite.configuration.WALMode;
import org.apache.ignite.events.EventType;
import org.apache.ignite.failure.AbstractFailureHandler;
import org.apache.ignite.failure.FailureContext;
import org.apache.ignite.internal.IgniteNodeAttributes;
import org.apache.ignite.lang.IgniteProductVersion;
import org.apache.ignite.logger.slf4j.Slf4jLogger;
import org.apache.ignite.plugin.segmentation.SegmentationPolicy;
import org.apache.ignite.spi.communication.tcp.TcpCommunicationSpi;
import org.apache.ignite.spi.discovery.tcp.TcpDiscoverySpi;
import org.apache.ignite.spi.discovery.tcp.ipfinder.TcpDiscoveryIpFinderAdapter;
import org.slf4j.LoggerFactory;

/**
 * Configures a small Ignite node with one address, two ports and no update checks. Ignite's
 * defaults open more ports on all addresses and size thread pools for a dedicated server.
 */
final class SiteSettings {
  private static final long MIB = 1 << 20;
  private static final int FAILURE_MILLIS = 4_000;

  /**
   * Checkpoints are frequent because they delay writes. A checkpoint after 20 s takes ten times as
   * long as one after 3 s.
   */
  private static final long CHECKPOINT_MILLIS = 3_000;

  private SiteSettings() {}

  /** Must be called before any Ignite class is used. */
  static void quiet() {
    System.setProperty("IGNITE_UPDATE_NOTIFIER", "false");
    System.setProperty("IGNITE_NO_ASCII", "true");
    // Otherwise a crash during rebalancing loses the data received so far.
    System.setProperty("IGNITE_DISABLE_WAL_DURING_REBALANCING", "false");
    // Otherwise a node that stops after a deactivation never frees its data regions.
    System.setProperty("IGNITE_REUSE_MEMORY_ON_DEACTIVATE", "false");
    // Nothing reads them, and the JDK's classes for them would stay loaded after the store closes.
    System.setProperty("IGNITE_MBEANS_DISABLED", "true");
    // The daemon stops Ignite itself.
    System.setProperty("IGNITE_NO_SHUTDOWN_HOOK", "true");
    // In quiet mode Ignite prints to the terminal instead of the log.
    System.setProperty("IGNITE_QUIET", "false");
    System.setProperty("IGNITE_DUMP_THREADS_ON_FAILURE", "false");
    System.setProperty("IGNITE_PERFORMANCE_SUGGESTIONS_DISABLED", "true");
  }

  /**
   * Builds a node's configuration.
   *
   * @param directory the store's directory
   * @param alone whether to disable the discovery of peers
   * @param onFailure receives fatal failures
   */
  static IgniteConfiguration of(
      SiteNode node, Path directory, boolean alone, Consumer<String> onFailure) {
    IgniteConfiguration settings =
        new IgniteConfiguration()
            .setIgniteInstanceName(node.name())
            .setConsistentId(node.name())
            .setWorkDirectory(directory.toAbsolutePath().toString())
            .setGridLogger(new Slf4jLogger(LoggerFactory.getLogger("org.apache.ignite")))
            .setMetricsLogFrequency(0)
            .setDiscoverySpi(discovery(node, alone))
            .setCommunicationSpi(communication(node))
            .setDataStorageConfiguration(storage(node))
            // By default, Ignite sends the whole environment to its peers, which all store it.
            // It compares this property between nodes.
            .setIncludeProperties("java.net.preferIPv4Stack")
            .setPeerClassLoadingEnabled(false)
            .setConnectorConfiguration(null)
            .setClientConnectorConfiguration(null)
            .setFailureDetectionTimeout(FAILURE_MILLIS)
            // The daemon handles segmentation and failures itself.
            .setSegmentationPolicy(SegmentationPolicy.NOOP)
            .setFailureHandler(new Failures(onFailure))
            .setIncludeEventTypes(EventType.EVT_NODE_SEGMENTED)
            .setPublicThreadPoolSize(2)
            .setSystemThreadPoolSize(4)
            .setStripedPoolSize(4)
            .setManagementThreadPoolSize(2)
            .setDataStreamerThreadPoolSize(2)
            .setQueryThreadPoolSize(2)
            .setRebalanceThreadPoolSize(1);
    SSLContext tls = node.tls();
    if (tls != null) {
      settings.setSslContextFactory((Factory<SSLContext>) () -> tls);
    }
    return settings;
  }

  private static TcpDiscoverySpi discovery(SiteNode node, boolean alone) {
    TcpDiscoverySpi discovery = new DiscoveryWithoutOptions();
    discovery.setLocalAddress(node.host().get());
    // Peers that start meanwhile would join a member at the usual port.
    int port = alone ? freePort(node.host().get()) : node.discoveryPort();
    discovery.setLocalPort(port);
    discovery.setLocalPortRange(0);
    discovery.setIpFinder(new Others(node, port, alone));
    return discovery;
  }

  private static int freePort(String host) {
    try (ServerSocket any = new ServerSocket()) {
      any.bind(new InetSocketAddress(host, 0));
      return any.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static TcpCommunicationSpi communication(SiteNode node) {
    TcpCommunicationSpi communication = new TcpCommunicationSpi();
    communication.setLocalAddress(node.host().get());
    communication.setLocalPort(node.dataPort());
    communication.setLocalPortRange(0);
    communication.setSelectorsCount(1);
    return communication;
  }

  private static DataStorageConfiguration storage(SiteNode node) {
    return new DataStorageConfiguration()
        .setDefaultDataRegionConfiguration(
            new DataRegionConfiguration()
                .setName("jobs")
                .setInitialSize(16 * MIB)
                // A full region replaces pages, which is slow.
                .setMaxSize(128 * MIB)
                .setCheckpointPageBufferSize(16 * MIB)
                .setPersistenceEnabled(true))
        .setSystemDataRegionConfiguration(
            new SystemDataRegionConfiguration().setInitialSize(16 * MIB).setMaxSize(48 * MIB))
        .setCheckpointFrequency(CHECKPOINT_MILLIS)
        .setWalMode(node.forced() ? WALMode.FSYNC : WALMode.LOG_ONLY)
        .setWalSegmentSize((int) (8 * MIB))
        .setWalSegments(4)
        .setMaxWalArchiveSize(64 * MIB)
        .setStoragePath("db")
        .setWalPath("wal")
        .setWalArchivePath("wal/archive");
  }

  /** Keeps the JVM's options, which may hold passwords, from the peers and their stores. */
  private static final class DiscoveryWithoutOptions extends TcpDiscoverySpi {
    @Override
    public void setNodeAttributes(Map<String, Object> attributes, IgniteProductVersion version) {
      attributes.put(IgniteNodeAttributes.ATTR_JVM_ARGS, "");
      super.setNodeAttributes(attributes, version);
    }
  }

  /** Supplies the peers' addresses from the mesh. */
  private static final class Others extends TcpDiscoveryIpFinderAdapter {
    private final SiteNode node;
    private final int port;
    private final boolean alone;

    Others(SiteNode node, int port, boolean alone) {
      this.node = node;
      this.port = port;
      this.alone = alone;
      setShared(false);
    }

    @Override
    public Collection<InetSocketAddress> getRegisteredAddresses() {
      List<InetSocketAddress> all = new ArrayList<>();
      all.add(new InetSocketAddress(node.host().get(), port));
      if (!alone) {
        for (SitePeer neighbour : node.neighbours().get()) {
          neighbour.said().map(SitePeer.Part::store).map(Others::lookedUp).ifPresent(all::add);
        }
      }
      return all;
    }

    private static InetSocketAddress lookedUp(InetSocketAddress at) {
      return new InetSocketAddress(at.getHostString(), at.getPort());
    }

    @Override
    public void registerAddresses(Collection<InetSocketAddress> addresses) {}

    @Override
    public void unregisterAddresses(Collection<InetSocketAddress> addresses) {}
  }

  /** Reports a failure in one line and leaves the reaction to the caller. */
  private static final class Failures extends AbstractFailureHandler {
    private final Consumer<String> onFailure;

    Failures(Consumer<String> onFailure) {
      this.onFailure = onFailure;
    }

    @Override
    protected boolean handle(Ignite ignite, FailureContext failure) {
      onFailure.accept(StartFailure.reason(failure.error()));
      return true;
    }
  }
}
