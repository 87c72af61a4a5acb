// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.net;

import io.rhizome.node.mesh.discovery.Multicast;
import io.rhizome.storm.jvm.Hook;
import io.rhizome.storm.jvm.VirtualProcess;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Stands in for JmDNS, which needs real sockets. A search finds the nodes of the same network that
 * run and that a datagram reaches in both directions. Announcements without a search are not sent.
 */
public final class VirtualMulticast {
  private static final int PACKET_BYTES = 200;
  private static final List<Announcer> ANNOUNCERS = new ArrayList<>();

  private VirtualMulticast() {}

  @Hook(
      kind = Hook.Kind.BODY,
      of =
          "io/rhizome/node/mesh/discovery/JmdnsMulticast.open(Lio/rhizome/node/mesh/discovery/Multicast$Announcement;Ljava/util/function/Consumer;)Lio/rhizome/node/mesh/discovery/Multicast$Session;")
  public static Object open(Object multicast, Object own, Consumer<Object> listener) {
    Announcer announcer =
        new Announcer(VirtualProcess.current(), (Multicast.Announcement) own, listener);
    ANNOUNCERS.removeIf(other -> !other.process().isAlive());
    ANNOUNCERS.add(announcer);
    announcer.search();
    return announcer;
  }

  private record Announcer(
      VirtualProcess process, Multicast.Announcement own, Consumer<Object> listener)
      implements Multicast.Session {
    @Override
    public void search() {
      List.copyOf(ANNOUNCERS).stream()
          .filter(other ->
              other.process.isAlive()
                  && other.network().equals(network())
                  && reaches(other)
                  && other.reaches(this))
          .forEach(other -> listener.accept(other.own));
    }

    private String network() {
      return own.address().host().replaceFirst("\\d+$", "");
    }

    private boolean reaches(Announcer other) {
      InetSocketAddress to =
          new InetSocketAddress(other.own.address().host(), other.own.address().port());
      return Network.current().delay(process.host(), to, true, PACKET_BYTES).isPresent();
    }

    @Override
    public void close() {
      ANNOUNCERS.remove(this);
    }
  }
}
