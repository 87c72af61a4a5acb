// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.PendingEvents;
import io.rhizome.node.base.log.LogFiles;
import io.rhizome.node.base.log.NodeLog;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.base.storage.StateUpkeep;
import io.rhizome.node.daemon.migration.Migrations;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.cluster.DuplicateKeyDetector;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.discovery.JmdnsMulticast;
import io.rhizome.node.mesh.discovery.LanDiscovery;
import io.rhizome.node.mesh.discovery.OwnAddress;
import io.rhizome.node.mesh.discovery.PeerAddresses;
import io.rhizome.node.mesh.discovery.SystemInterfaces;
import io.rhizome.node.mesh.gossip.GossipSiteLinks;
import io.rhizome.node.mesh.gossip.GossipStreams;
import io.rhizome.node.mesh.identity.BootEpoch;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.identity.Signing;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.node.mesh.members.SightingsFile;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.observability.telemetry.LogFormat;
import io.rhizome.node.policy.certificates.PortCertificates;
import io.rhizome.node.policy.enrollment.BootstrapMarker;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.node.policy.enrollment.InitialEnrollments;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.pairing.PairingCodes;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.node.policy.sites.GossipTraffic;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Wires the parts that all subsystems use: identity, threads, membership and peer connections. */
final class ClusterWiring {
  private static final Logger log = LoggerFactory.getLogger(ClusterWiring.class);
  private static final Duration LEAVE_LIMIT = Duration.ofSeconds(1);
  private static final Duration DISCOVERY_PERIOD = Duration.ofSeconds(5);

  final NodeConfig config;
  final ShutdownSequence shutdown;
  final NodeRuntime runtime;
  final DiskSeal seal;
  final StateDirectory state;
  final Identity identity;
  final NodeId id;
  final ThisNode self;
  final String meshId;
  final EnrollmentFile enrollmentFile;
  final InitialEnrollments enrollments;
  final PolicyEnrolledMembers enrolled;
  final OwnAddress address;
  final NodeAdvertisement advertisement;
  final PortCertificates certificates;
  final Signing signing;
  final MeshTls tls;
  final EventLoops loops;
  final Executor blocking;
  final OperatorProofs proofs;
  final Membership membership;
  final KnownMembers members;
  final Decisions decisions;
  final SightingsFile sightingsFile;
  final PeerAddresses peerAddresses;
  final Tunnels tunnels;
  final LinkTraffic traffic;
  final MeshChannels channels;
  final LinkProfiles links;
  final PeerCalls peers;
  final OutboundHttp outbound;
  final NodeSecrets secrets;
  final PendingEvents events;
  final PairingCodes pairingCodes;

  private final BootEpoch epoch;
  private final BootstrapMarker unfounded;

  ClusterWiring(
      NodeConfig config, ShutdownSequence shutdown, NodeRuntime runtime, @Nullable NodeLog kept)
      throws IOException {
    this.config = config;
    this.shutdown = shutdown;
    this.runtime = runtime;
    seal = NodeSealing.key(config, System.getenv());
    NodeSealing.seal(config, seal);
    if (kept != null) {
      // The pool is the log's own, so that a stalled disk holds up nothing else.
      Executor writing = runtime.blockingPool(shutdown, "rhizome-log");
      shutdown.add(kept).keepIn(new LogFiles(config.data(), seal), writing);
    }
    if (seal.hasKey()) {
      NodeSealing.keysOutside(config)
          .forEach(file ->
              log.warn("{} is not sealed, because it lies outside the node's directory", file));
    }
    identity = Identity.loadOrCreate(config.data().resolve("identity/node.key"), seal);
    state = NodeFiles.open(config.data(), seal);
    Migrations.run(state, seal);
    epoch = new BootEpoch(NodeFiles.starts(state));
    enrollmentFile = new EnrollmentFile(state.in("policy"));
    enrollments =
        InitialEnrollments.load(
            enrollmentFile,
            PolicyCopyFile.copyIn(state.in("policy")),
            config.identity().roster(),
            config.identity().meshKey(),
            seal);
    unfounded = new BootstrapMarker(state.in("policy"));
    if (isFirstStart()) {
      unfounded.set();
    } else if (enrollments.founding() == null) {
      unfounded.clear();
    }
    enrolled = new PolicyEnrolledMembers(enrollments.known());
    id = identity.nodeId();
    if (!enrolled.isNode(id)) {
      String why =
          enrolled
              .current()
              .revocation(id)
              .orElse(
                  "node " + id + " is not enrolled in this mesh according to its stored policy");
      throw new IOException(why + "; let it join in a new directory: `rhizome join TOKEN DIR`");
    }
    address =
        shutdown.add(
            new OwnAddress(
                new SystemInterfaces(), config.mesh().onAnyIpv6(), config.seeds(), runtime));
    if (config.mesh().onAny() && !config.mesh().advertise().isEmpty()) {
      address.watchPinned(config.mesh().advertised(address.host()).host(), state);
    }
    advertisement =
        new NodeAdvertisement(config, address, NodeAdvertisement.labels(config, id, enrolled));
    self = ThisNode.of(id, advertisement.labels());
    LogFormat.name(self.name());
    certificates =
        new PortCertificates(
            state, identity, advertisement, seal, config.identity().authority() != null, runtime);
    signing = new Signing(identity, enrolled);
    tls = new MeshTls(identity, enrolled);
    loops = shutdown.add(runtime.eventLoops(Runtime.getRuntime().availableProcessors()));
    blocking = runtime.blockingPool(shutdown, "rhizome-blocking");
    shutdown.add(new StateUpkeep(state, loops.timers(), blocking));
    proofs = new OperatorProofs(id, enrolled, runtime::nanos);
    membership = new Membership(id, enrolled, runtime::nanos);
    decisions = new Decisions(state, blocking);
    sightingsFile = new SightingsFile(state);
    Sightings sightings =
        new Sightings(
            membership,
            node -> enrolled.isNode(node) && !membership.far().isUnknown(node),
            runtime::wallMillis);
    sightings.restore(sightingsFile.load());
    members = new KnownMembers(sightings, enrolled::current, membership.far());
    peerAddresses = new PeerAddresses(id, sightings::current, enrolled::isNode);
    traffic = new LinkTraffic(siteOf(id), this::siteOf);
    channels =
        shutdown.add(
            new MeshChannels(loops, tls, membership, config.request().maxBytes(), traffic));
    links = channels.links();
    tunnels = new Tunnels(System.getenv(), runtime);
    links.setTunnels(tunnels);
    peers = channels.calls(Lane.CONTROL);
    outbound = shutdown.add(new OutboundHttp(System.getenv(), runtime));
    secrets = new NodeSecrets(config.data(), System.getenv(), seal);
    events = new PendingEvents(self.name(), self.site(), runtime::wallMillis);
    pairingCodes = new PairingCodes(runtime);
    meshId = enrollments.known().mesh().orElseThrow();
  }

  /** The address at which peers reach the other ports that are bound like the mesh port. */
  String peerHost() {
    return config.mesh().onAny() ? address.host() : config.mesh().bind();
  }

  private String siteOf(NodeId node) {
    return enrolled.labels(node).getOrDefault("site", "");
  }

  private String describe(NodeId node) {
    String name = enrolled.name(node).orElse(node.shortName());
    return siteOf(node).isEmpty() ? name : name + ", site " + siteOf(node);
  }

  /** True if the node never ran before. */
  boolean isFirstStart() {
    return epoch.isFirstStart() && enrollments.founding() != null;
  }

  /** True if this is the first start, or if all earlier runs ended before they knew of a policy. */
  boolean neverHadPolicy() {
    return enrollments.founding() != null && unfounded.isSet();
  }

  /** Starts gossip, which sends the advertisement and updates the membership from then on. */
  GossipLoop startGossip(GossipStreams streams) throws IOException {
    GossipLoop gossip = shutdown.add(GossipLoop.start(gossipSettings(streams)));
    shutdown.add(() -> leave(gossip));
    gossip.setNames(this::describe);
    gossip.setAddressChoice(channels.gossipAddresses());
    gossip.setLinks(new GossipSiteLinks(links));
    advertisement.startPublishing(gossip);
    searchForPeers(gossip);
    membership.attachGossip(gossip);
    gossip.observeDatagrams(new GossipTraffic(traffic, membership));
    membership.onChange(channels::onMembershipChange);
    return gossip;
  }

  /** Lets gossip try the addresses that absent members had last, and those that they announce. */
  private void searchForPeers(GossipLoop gossip) {
    Supplier<List<Endpoint>> leads = peerAddresses.inTurn();
    gossip.search(leads);
    if (config.mesh().onLoopback() || config.discover() == NodeConfig.Discover.NONE) {
      return;
    }
    BiConsumer<NodeId, Endpoint> found =
        (node, at) -> {
          if (peerAddresses.onAnnounced(runtime.nanos(), node, at)) {
            gossip.search(leads);
          }
        };
    LanDiscovery lan =
        shutdown.add(
            new LanDiscovery(new JmdnsMulticast(this::servedSiteName), meshId, id, found, runtime));
    Runnable update =
        () -> {
          int listed = enrolled.current().nodes().size();
          int present = listed - members.absent().size();
          lan.update(
              runtime.nanos(),
              LanDiscovery.addressOf(
                  config, address.local(), listed > 1 || pairingCodes.hasLiveCode()),
              Math.max(1, present),
              present < listed);
        };
    update.run();
    shutdown.add(runtime.every(DISCOVERY_PERIOD, update));
  }

  /** A node answers for its site only while the site's clients can use it. */
  private Optional<String> servedSiteName() {
    boolean open = !config.api().onLoopback() || !config.http().onLoopback();
    return open && enrolled.isNode(id) ? certificates.siteName() : Optional.empty();
  }

  private GossipLoop.Settings gossipSettings(GossipStreams streams) throws IOException {
    DuplicateKeyDetector clones =
        new DuplicateKeyDetector(
            value -> advertisement.setMeasured(DuplicateKeyDetector.LABEL, value),
            runtime.delayed(DuplicateKeyDetector.WINDOW));
    return new GossipLoop.Settings(
        id,
        new Endpoint(config.mesh().bind(), config.mesh().port()),
        GossipConfig.defaults(),
        signing,
        epoch.next(),
        advertisement.state(),
        advertisement.otherSeeds(),
        runtime.newRandom(),
        meshId,
        streams,
        event -> {
          if (event instanceof SwimEvent.EpochRaised raised) {
            blocking.execute(() -> epoch.raise(raised.epoch()));
            blocking.execute(clones::onEpochRaised);
          }
        });
  }

  /** Announces that this node leaves, and waits briefly for the message to be sent. */
  static void leave(GossipLoop gossip) {
    gossip.leave(LEAVE_LIMIT).toCompletableFuture().join();
  }
}
