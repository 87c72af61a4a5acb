// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.random.RandomGenerator;

/**
 * The loopback ports of a mesh. The ports of node i, counted from 1, are {@code (i - 1) * step}
 * above those of the first node.
 *
 * @param api the first node's public gRPC port
 * @param http the first node's public HTTP port
 * @param mesh the first node's mesh port, TCP and UDP
 * @param step the distance between consecutive nodes
 */
public record PortPlan(int api, int http, int mesh, int step) {
  /** The port range is below Linux's ephemeral range. */
  private static final int LOWEST = 20_000;

  private static final int HIGHEST = 32_000;
  private static final int STEP = 10;
  private static final int HTTP_OFFSET = 2;
  private static final int MESH_OFFSET = 5;
  private static final int ATTEMPTS = 200;

  /**
   * Recently issued plans, which keep concurrently created meshes apart. Guarded by its own
   * monitor.
   */
  private static final Deque<PortPlan> RECENT = new ArrayDeque<>();

  private static final int MAX_RECENT = 16;

  /** The minimum distance between two meshes, enough for 20 nodes. */
  private static final int SPAN = 20 * STEP;

  /** Returns the documented default ports if they are free, otherwise random free ports. */
  public static PortPlan preferDocumented(int nodes, RandomGenerator random) {
    PortPlan documented = new PortPlan(8001, 8000, 7700, STEP);
    return documented.isFree(nodes) ? documented : free(nodes, random);
  }

  /** Finds ports that are currently free, or throws {@link IllegalStateException}. */
  public static PortPlan free(int nodes, RandomGenerator random) {
    for (int i = 0; i < ATTEMPTS; i++) {
      int base = random.nextInt(LOWEST, HIGHEST - nodes * STEP);
      PortPlan plan = new PortPlan(base, base + HTTP_OFFSET, base + MESH_OFFSET, STEP);
      if (plan.isFree(nodes) && plan.reserve()) {
        return plan;
      }
    }
    throw new IllegalStateException("no " + nodes + " free ports in " + ATTEMPTS + " attempts");
  }

  /**
   * Reserves this plan. Returns false if it overlaps a recent plan, whose nodes may not have
   * started yet.
   */
  private boolean reserve() {
    synchronized (RECENT) {
      if (RECENT.stream().anyMatch(other -> Math.abs(other.api - api) < SPAN)) {
        return false;
      }
      RECENT.addLast(this);
      if (RECENT.size() > MAX_RECENT) {
        RECENT.removeFirst();
      }
      return true;
    }
  }

  /** The public gRPC port of node i, counted from 1. */
  public int api(int i) {
    return api + (i - 1) * step;
  }

  /** The public HTTP port of node i, counted from 1. */
  public int http(int i) {
    return http + (i - 1) * step;
  }

  /** The mesh port of node i, counted from 1. */
  public int mesh(int i) {
    return mesh + (i - 1) * step;
  }

  /** The job store's discovery port on node i, counted from 1. */
  public int jobs(int i) {
    return mesh(i) + 1;
  }

  /** The job store's data port on node i, counted from 1. */
  public int jobsData(int i) {
    return mesh(i) + 2;
  }

  /** Returns true if all ports of the first {@code nodes} nodes are free. */
  public boolean isFree(int nodes) {
    for (int i = 1; i <= nodes; i++) {
      if (!tcpFree(api(i)) || !tcpFree(http(i)) || !tcpFree(mesh(i)) || !udpFree(mesh(i))) {
        return false;
      }
      if (!tcpFree(jobs(i)) || !tcpFree(jobsData(i))) {
        return false;
      }
    }
    return true;
  }

  /** Returns a loopback TCP port that is currently free. */
  public static int freeTcpPort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  private static boolean tcpFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean udpFree(int port) {
    try (DatagramSocket socket =
        new DatagramSocket(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
      return socket.isBound();
    } catch (SocketException e) {
      return false;
    }
  }
}
