// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.net;

import static io.rhizome.storm.jvm.Hook.Kind.BODY;

import io.rhizome.node.mesh.discovery.Interfaces;
import io.rhizome.storm.jvm.Hook;
import io.rhizome.storm.jvm.Host;
import java.net.InetAddress;
import java.util.List;

/** Shows a node the address of its virtual host in place of the real machine's interfaces. */
public final class NetworkHooks {
  private static final String INTERFACES = "io/rhizome/node/mesh/discovery/SystemInterfaces.";

  private NetworkHooks() {}

  @Hook(kind = BODY, of = INTERFACES + "routed(Z)Ljava/net/InetAddress;")
  public static InetAddress routed() {
    return Network.current().address(Host.current());
  }

  @Hook(kind = BODY, of = INTERFACES + "routedTo(Ljava/net/InetAddress;)Ljava/net/InetAddress;")
  public static InetAddress routedTo(Object interfaces, InetAddress host) {
    return host.isLoopbackAddress() ? routed() : Network.current().source(Host.current(), host);
  }

  @Hook(
      kind = BODY,
      of =
          INTERFACES
              + "kindOf(Ljava/net/InetAddress;)Lio/rhizome/node/mesh/discovery/Interfaces$Kind;")
  public static Object kindOf(Object interfaces, InetAddress address) {
    if (address.isLoopbackAddress()) {
      return Interfaces.Kind.INTERNAL;
    }
    return Network.current().isOfVpn(address) ? Interfaces.Kind.TUNNEL : Interfaces.Kind.WIRED;
  }

  /** The command line finds this out with a blocking socket. Virtual nodes never turn TLS off. */
  @Hook(
      kind = BODY,
      of = "io/rhizome/client/calls/PortProbe.speaksTls(Lio/rhizome/gossip/Endpoint;)Z")
  public static boolean speaksTls() {
    return true;
  }

  @Hook(kind = BODY, of = INTERFACES + "all()Ljava/util/List;")
  public static List<InetAddress> all() {
    return Network.current().addresses(Host.current());
  }
}
