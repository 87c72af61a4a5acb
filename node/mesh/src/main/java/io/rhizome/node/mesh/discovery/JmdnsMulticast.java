// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.HostNames;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.jmdns.ServiceEvent;
import javax.jmdns.ServiceInfo;
import javax.jmdns.ServiceListener;
import javax.jmdns.impl.JmDNSImpl;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Multicast DNS by JmDNS: a service {@code _rhizome._udp}, with its mesh and node in a TXT record,
 * on a host that has the node's stable name.
 */
public final class JmdnsMulticast implements Multicast {
  private static final Logger log = LoggerFactory.getLogger(JmdnsMulticast.class);
  private static final String TYPE = "_rhizome._udp.local.";
  private static final String MESH = "mesh";
  private static final String NODE = "node";

  private final Supplier<Optional<String>> siteName;

  /** Takes the name that this node shares with the others of its site, while it serves that. */
  public JmdnsMulticast(Supplier<Optional<String>> siteName) {
    this.siteName = siteName;
  }

  @Override
  public Session open(Announcement own, Consumer<Announcement> listener) throws IOException {
    String name = HostNames.stableLabel(own.node());
    OwnNameResponder dns = start(InetAddress.getByName(own.address().host()), name);
    dns.share(siteName);
    JmdnsSession session = new JmdnsSession(dns, listener);
    try {
      session.search();
      Map<String, String> text =
          new TreeMap<>(Map.of(MESH, own.mesh(), NODE, own.node().toString()));
      dns.registerService(ServiceInfo.create(TYPE, name, own.address().port(), 0, 0, text));
      return session;
    } catch (IOException | RuntimeException e) {
      session.close();
      throw e;
    }
  }

  /**
   * Listens for the nodes of all meshes, without announcing one. May block for seconds.
   *
   * @param name a host name that no other machine has
   */
  public static Session listen(InetAddress from, String name, Consumer<Announcement> listener)
      throws IOException {
    return new JmdnsSession(start(from, name), listener);
  }

  /** Names the address, or else JmDNS asks the DNS for its name, and waits if none answers. */
  private static OwnNameResponder start(InetAddress address, String name) throws IOException {
    InetAddress named =
        address instanceof Inet6Address ipv6 && ipv6.getScopeId() != 0
            ? Inet6Address.getByAddress(name, address.getAddress(), ipv6.getScopeId())
            : InetAddress.getByAddress(name, address.getAddress());
    return new OwnNameResponder(named, name);
  }

  private record JmdnsSession(JmDNSImpl dns, Consumer<Announcement> listener)
      implements Session, ServiceListener {
    /** JmDNS asks only for a new listener, and only for what its cache lacks. */
    @Override
    public void search() throws IOException {
      if (dns.isCanceled() || dns.isClosed()) {
        throw new IOException("its packets cannot be sent");
      }
      dns.removeServiceListener(TYPE, this);
      dns.getCache().clear();
      dns.addServiceListener(TYPE, this);
    }

    @Override
    public void serviceAdded(ServiceEvent event) {
      // The result arrives in serviceResolved.
      dns.requestServiceInfo(event.getType(), event.getName(), 1);
    }

    @Override
    public void serviceRemoved(ServiceEvent event) {
      // The address is kept, because the node may return.
    }

    @Override
    public void serviceResolved(ServiceEvent event) {
      ServiceInfo info = event.getInfo();
      String mesh = info.getPropertyString(MESH);
      String node = info.getPropertyString(NODE);
      InetAddress[] at = info.getInetAddresses();
      if (mesh == null || node == null || at.length == 0) {
        return;
      }
      try {
        // JmDNS lists the addresses that a host has had in the order of their arrival.
        Endpoint newest = new Endpoint(at[at.length - 1].getHostAddress(), info.getPort());
        listener.accept(new Announcement(mesh, NodeId.parse(node), newest));
      } catch (IllegalArgumentException e) {
        log.debug("an announcement from {} is malformed", at[0].getHostAddress());
      }
    }

    @Override
    public void close() {
      dns.close();
    }
  }
}
