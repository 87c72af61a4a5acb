// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import java.io.IOException;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;

/** A site of a {@link WanBed}: a LAN, its gateway, and the uplink to the core. Thread-safe. */
public final class WanSite {
  /** The last byte of the first host's address. */
  private static final int FIRST_HOST = 11;

  /** Holds a burst until the relay reads it, so that only the link's own queue drops packets. */
  private static final String DEVICE_QUEUE = "txqueuelen 5000";

  private final WanBed bed;
  private final String name;
  private final String network;
  private final String outsideAddress;
  private final NetworkNamespace gateway;
  private final PacketLane outbound;
  private final PacketLane inbound;
  private final AtomicInteger hosts = new AtomicInteger();
  private final AtomicInteger nextAddress = new AtomicInteger(FIRST_HOST);
  private volatile WanLink link;

  private WanSite(WanBed bed, String name, int number, String network, WanLink link)
      throws IOException, InterruptedException {
    this.bed = bed;
    this.name = name;
    this.network = network;
    this.outsideAddress = "198.19.0." + number;
    this.gateway = bed.addNamespace();
    this.link = link;
    this.outbound = new PacketLane(link, new Random(number), System.nanoTime());
    this.inbound = new PacketLane(link, new Random(-number), System.nanoTime());
  }

  static WanSite create(WanBed bed, String name, int number, String network, WanLink link)
      throws IOException, InterruptedException {
    WanSite site = new WanSite(bed, name, number, network, link);
    site.connectToCore(number);
    return site;
  }

  private void connectToCore(int number) throws IOException, InterruptedException {
    String port = "site" + number;
    UplinkRelay relay =
        new UplinkRelay(
            gateway.open(() -> LinuxCalls.openTun("uplink")),
            bed.core().open(() -> LinuxCalls.openTun(port)),
            outbound,
            inbound);
    bed.onClose(relay::close);
    bed.core()
        .configure(
            "ip link set " + port + " " + DEVICE_QUEUE + " up",
            "ip route add " + outsideAddress + " dev " + port,
            isBehindNat() ? "" : "ip route add " + network + ".0/24 dev " + port);
    gateway.configure(
        "echo 1 >/proc/sys/net/ipv4/ip_forward",
        "ip link add lan address 02:00:00:00:00:01 type bridge",
        "ip addr add " + gatewayAddress() + "/24 dev lan",
        "ip link set lan up",
        "ip addr add " + outsideAddress + " dev uplink",
        "ip link set uplink " + DEVICE_QUEUE + " up",
        "ip route add default dev uplink");
  }

  /**
   * Lays a cable to another site. Neither may be behind a NAT. No third site has a route over it.
   */
  public WanCable connectTo(WanSite other, WanLink properties)
      throws IOException, InterruptedException {
    WanCable cable = new WanCable(properties);
    UplinkRelay relay =
        new UplinkRelay(openDeviceTo(other), other.openDeviceTo(this), cable.there, cable.back);
    bed.onClose(relay::close);
    return cable;
  }

  private int openDeviceTo(WanSite other) throws IOException, InterruptedException {
    String port = "to-" + other.name;
    int device = gateway.open(() -> LinuxCalls.openTun(port));
    gateway.configure(
        "ip link set " + port + " " + DEVICE_QUEUE + " up",
        "ip route add " + other.network + ".0/24 dev " + port);
    return device;
  }

  void masquerade() throws IOException, InterruptedException {
    gateway.configure(
        """
        nft -f - <<END
        table ip router {
          chain leaving { type nat hook postrouting priority 100; oifname uplink masquerade; }
          chain arriving { type filter hook prerouting priority 0; iifname uplink ct state new drop; }
        }
        END
        """);
  }

  /** Returns the site's name, which is also the {@code site} label of its nodes. */
  public String name() {
    return name;
  }

  /** Adds a host. Hosts are named after the site: a1, a2 and so on. */
  public WanHost addHost() throws IOException, InterruptedException {
    WanHost host = new WanHost(bed, name + hosts.incrementAndGet(), this);
    host.moveTo(this);
    return host;
  }

  /** Connects a new device of a host to the LAN, and returns its address, which is a new one. */
  String plugIn(NetworkNamespace host, String device, int metric)
      throws IOException, InterruptedException {
    int last = nextAddress.getAndIncrement();
    String address = network + "." + last;
    gateway.configure(
        "ip link add host" + last + " type veth peer name " + device + " netns " + host.path(),
        "ip link set host" + last + " master lan up");
    host.configure("ip addr add " + address + "/24 dev " + device);
    bringUp(host, device, metric);
    gateway.configure(awaitUp("host" + last), awaitUp("lan"));
    return address;
  }

  /** Turns a host's device on, with a default route. The lowest metric wins. */
  void bringUp(NetworkNamespace host, String device, int metric)
      throws IOException, InterruptedException {
    host.configure(
        "ip link set " + device + " up",
        // Most machines run CUBIC, whatever this one's default is.
        "ip route add default via " + gatewayAddress() + " metric " + metric + " congctl cubic",
        awaitUp(device));
  }

  /** The kernel activates a device up to a second late, and drops its packets until then. */
  private static String awaitUp(String device) {
    return "until ip link show " + device + " | grep -q 'state UP'; do sleep 0.02; done";
  }

  private String gatewayAddress() {
    return network + ".1";
  }

  private boolean isBehindNat() {
    return !network.startsWith("198.18.");
  }

  /** Returns the address under which other sites see a host of this site. */
  String publicAddress(String hostAddress) {
    return isBehindNat() ? outsideAddress : hostAddress;
  }

  /** Returns the uplink's properties. */
  public WanLink link() {
    return link;
  }

  /** Changes the uplink's properties for the packets that follow. */
  public void setLink(WanLink link) {
    this.link = link;
    outbound.setLink(link);
    inbound.setLink(link);
  }

  /** Begins an outage: the uplink silently drops all packets. The LAN keeps working. */
  public void cut() {
    outbound.setCut(true);
    inbound.setCut(true);
  }

  /** Ends an outage. */
  public void restore() {
    outbound.setCut(false);
    inbound.setCut(false);
  }

  /** Lets a NAT forget all its connections, as a router does when it restarts. */
  public void forgetConnections() throws IOException, InterruptedException {
    // The kernel drops the connections that were masqueraded with an address that goes away.
    gateway.configure(
        "ip addr del " + outsideAddress + "/32 dev uplink",
        "ip addr add " + outsideAddress + " dev uplink",
        "ip route replace default dev uplink");
  }

  /** Returns the IP bytes that the uplink has delivered to the site. */
  public long bytesIn() {
    return inbound.deliveredBytes();
  }

  /** Returns the IP bytes that the uplink has delivered to the core. */
  public long bytesOut() {
    return outbound.deliveredBytes();
  }

  /** Returns the packets that loss, a full queue or an outage has cost, in both directions. */
  public long droppedPackets() {
    return inbound.droppedPackets() + outbound.droppedPackets();
  }

  WanBed bed() {
    return bed;
  }
}
