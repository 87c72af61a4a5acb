// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cluster;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.config.NodeConfig;
import io.rhizome.node.config.NodeConfig.PemFiles;
import io.rhizome.node.identity.Identity;
import io.rhizome.node.identity.NodeCertificate;
import io.rhizome.node.identity.PortCertificate;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.runtime.BackgroundTask;
import io.rhizome.node.runtime.EventLoops;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificates of a node's public ports, which may be renewed while it runs. */
public final class PortCertificates {
  private static final Logger log = LoggerFactory.getLogger(PortCertificates.class);
  private static final Duration PERIOD = Duration.ofSeconds(2);

  private final NodeConfig config;
  private final Identity node;
  private final NodeAdvertisement presence;
  private final Path issued;
  private final Set<PortCertificate> used = new CopyOnWriteArraySet<>();
  private @Nullable PortCertificate own;

  public PortCertificates(NodeConfig config, Identity node, NodeAdvertisement presence) {
    this.config = config;
    this.node = node;
    this.presence = presence;
    this.issued = config.data().resolve("identity").resolve(NodeCertificate.FILE);
  }

  /**
   * The address of the gRPC port as commands take it: {@code HOST:PORT} for plain text, {@code
   * tls://HOST:PORT#ID} if the port shows the node's own key, or else {@code tls://HOST:PORT}.
   */
  public static String address(NodeConfig config, Endpoint api, NodeId id) {
    if (config.apiPlaintext()) {
      return api.toString();
    }
    return "tls://" + api + (config.apiCertificate() == null ? "#" + id : "");
  }

  /** The certificate of one port, from these files; null for the node's own. */
  public PortCertificate of(@Nullable PemFiles files) throws IOException {
    PortCertificate certificate =
        files == null ? own() : PortCertificate.ofFiles(files.certificate(), files.key());
    used.add(certificate);
    return certificate;
  }

  private PortCertificate own() throws IOException {
    PortCertificate made = own;
    if (made == null) {
      made = PortCertificate.ofNode(node, issued, this::hosts);
      own = made;
    }
    return made;
  }

  private List<String> hosts() {
    return Stream.of(presence.api().host(), presence.mesh().host()).distinct().toList();
  }

  /** Begins to keep certificates that the mesh's authority issues, and to see files change. */
  public void follow(PolicyStore policy, EventLoops loops, Executor blocking) {
    var unused =
        PolicyWatcher.ofKinds(
            policy, NodeCertificate.KIND::equals, now -> blocking.execute(() -> keep(policy)));
    BackgroundTask refresh =
        new BackgroundTask(blocking, () -> used.forEach(PortCertificate::refresh));
    loops.every(PERIOD, refresh::start);
  }

  /** Writes the newest certificate; synchronized, so that an older one cannot replace it. */
  private synchronized void keep(PolicyStore policy) {
    NodeId id = node.nodeId();
    policy
        .snapshot()
        .get(NodeCertificate.KIND, id.toString())
        .ifPresent(
            resource -> {
              try {
                NodeCertificate.parse(id, resource.body()).write(issued);
              } catch (IOException | IllegalArgumentException e) {
                log.error("this node's new certificate cannot be kept: {}", e.getMessage());
              }
            });
  }

  /** Warnings for operators: certificates that expire soon or have expired. */
  public List<String> warnings() {
    Instant now = Instant.now();
    return used.stream()
        .map(certificate -> certificate.warning(now))
        .flatMap(Optional::stream)
        .distinct()
        .toList();
  }
}
