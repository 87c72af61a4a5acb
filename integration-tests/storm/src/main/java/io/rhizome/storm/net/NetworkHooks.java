// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.net;

import static io.rhizome.storm.jvm.Hook.Kind.BODY;

import io.rhizome.storm.jvm.Hook;
import io.rhizome.storm.jvm.Host;
import java.net.InetAddress;
import java.util.List;

/** Shows a node the address of its virtual host in place of the real machine's interfaces. */
public final class NetworkHooks {
  private static final String INTERFACES = "io/rhizome/node/core/discovery/SystemInterfaces.";

  private NetworkHooks() {}

  @Hook(
      kind = BODY,
      of = {
        INTERFACES + "routed(Z)Ljava/net/InetAddress;",
        INTERFACES + "routedTo(Ljava/net/InetAddress;)Ljava/net/InetAddress;"
      })
  public static InetAddress routed() {
    return Network.current().address(Host.current());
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
    return List.of(InetAddress.getLoopbackAddress(), routed());
  }
}
