// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;

/** The thread that carries packets between the two TUN devices of an uplink, through its lanes. */
final class UplinkRelay implements AutoCloseable {
  private static final int MTU = 1500;
  private static final int POLLIN = 1;
  private static final int RETURNED_EVENTS = 0xffff_0000;

  /** Lets the relay run before busy nodes, whose CPU use would otherwise show as delay. */
  private static final int PRIORITY = -15;

  /** Bounds the time for which a flood in one direction holds up deliveries. */
  private static final int MAX_READS_IN_A_ROW = 64;

  /** The longest wait, and so the time that closing takes. */
  private static final long MAX_WAIT_NANOS = 100_000_000;

  /**
   * With this many packets in flight, the relay works in batches. Waking it for each packet would
   * cost most of its CPU time.
   */
  private static final int BUSY_PACKETS = 32;

  /** The time between batches, and so the most that they add to a packet's delay at each end. */
  private static final long BATCH_NANOS = 1_000_000;

  private final int gatewayDevice;
  private final int coreDevice;
  private final PacketLane outbound;
  private final PacketLane inbound;
  private final byte[] buffer = new byte[MTU];
  private final Thread thread = new Thread(this::relay, "wan-uplink");
  private volatile boolean closed;

  /** Takes over the devices. */
  UplinkRelay(int gatewayDevice, int coreDevice, PacketLane outbound, PacketLane inbound) {
    this.gatewayDevice = gatewayDevice;
    this.coreDevice = coreDevice;
    this.outbound = outbound;
    this.inbound = inbound;
    thread.setDaemon(true);
    thread.start();
  }

  private void relay() {
    LinuxCalls.nice(PRIORITY);
    while (!closed) {
      long waitNanos = Math.min(deliver(outbound, coreDevice), deliver(inbound, gatewayDevice));
      if (outbound.packetsInFlight() + inbound.packetsInFlight() >= BUSY_PACKETS) {
        LockSupport.parkNanos(BATCH_NANOS);
        waitNanos = 0;
      }
      int[] devices = {gatewayDevice, POLLIN, coreDevice, POLLIN};
      LinuxCalls.ppoll(devices, 2, new long[] {0, Math.min(waitNanos, MAX_WAIT_NANOS)}, 0);
      if ((devices[1] & RETURNED_EVENTS) != 0) {
        receive(gatewayDevice, outbound);
      }
      if ((devices[3] & RETURNED_EVENTS) != 0) {
        receive(coreDevice, inbound);
      }
    }
    LinuxCalls.close(gatewayDevice);
    LinuxCalls.close(coreDevice);
  }

  private static long deliver(PacketLane lane, int device) {
    return lane.deliver(
        System.nanoTime(), packet -> LinuxCalls.write(device, packet, packet.length));
  }

  private void receive(int device, PacketLane lane) {
    for (int i = 0; i < MAX_READS_IN_A_ROW; i++) {
      int length = (int) LinuxCalls.read(device, buffer, buffer.length);
      if (length <= 0) {
        return;
      }
      lane.offer(Arrays.copyOf(buffer, length), System.nanoTime());
    }
  }

  /** Ends the thread, which then removes the devices. Does not wait. */
  @Override
  public void close() {
    closed = true;
  }
}
