// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.doctor;

import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.config.NodeConfig;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;

/** Checks that a node can open its ports and reach its seeds. Blocks. */
record NetworkChecks(NodeConfig config) {
  private static final String REACH = "reachability";
  private static final int CONNECT_MILLIS = 5_000;

  /** Opens and closes each port. The node must not be running. */
  List<CheckResult> ports() {
    String mesh = config.mesh().bind();
    List<CheckResult> results = new ArrayList<>();
    results.add(port("http.port", config.http().bind(), config.http().port(), false));
    results.add(port("api.port", config.api().bind(), config.api().port(), false));
    if (config.apiTlsPort() != 0) {
      results.add(port("api.tlsPort", config.api().bind(), config.apiTlsPort(), false));
    }
    results.add(port("mesh.port", mesh, config.mesh().port(), true));
    if (config.jobs().enabled()) {
      results.add(port("jobs.port", mesh, config.jobs().port(), false));
      results.add(port("jobs.dataPort", mesh, config.jobs().dataPort(), false));
    }
    return results;
  }

  private static CheckResult port(String key, String host, int port, boolean alsoUdp) {
    InetSocketAddress address = new InetSocketAddress(host, port);
    String named = key + " " + port + " on " + host;
    try (ServerSocket tcp = new ServerSocket()) {
      tcp.bind(address);
      if (alsoUdp) {
        new DatagramSocket(address).close();
      }
      return CheckResult.ok("ports", named + " is free");
    } catch (IOException e) {
      return CheckResult.failed(
          "ports",
          named + " cannot be opened: " + e.getMessage(),
          "stop the program that has the port, or change '"
              + key
              + "'; the bind address must be one of this machine");
    }
  }

  /** Connects to the other seeds by TCP. One that answers is enough for a node to join. */
  List<CheckResult> seeds() {
    List<Endpoint> others = config.seeds().stream().filter(seed -> !isSelf(seed)).toList();
    if (others.isEmpty()) {
      return List.of(CheckResult.ok(REACH, "the settings name no other node"));
    }
    List<CheckResult> results =
        new ArrayList<>(others.parallelStream().map(NetworkChecks::connect).toList());
    if (results.stream().noneMatch(result -> result.level() == CheckResult.Level.OK)) {
      results.add(
          CheckResult.failed(REACH, "no seed answers", "start one of them, or correct 'seeds'"));
    }
    if (config.mesh().onLoopback()
        && others.stream().anyMatch(seed -> !NodeAddress.isLoopback(seed.host()))) {
      results.add(
          CheckResult.failed(
              REACH,
              "the mesh port is on loopback, but seeds are not",
              "set 'mesh.bind' to 0.0.0.0"));
    }
    return results;
  }

  private boolean isSelf(Endpoint seed) {
    return seed.port() == config.mesh().port()
        && (seed.host().equals(config.mesh().advertise())
            || seed.host().equals(config.mesh().bind()));
  }

  private static CheckResult connect(Endpoint seed) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(seed.host(), seed.port()), CONNECT_MILLIS);
      return CheckResult.ok(REACH, "the seed " + seed + " accepts TCP; UDP is not checked");
    } catch (UnknownHostException e) {
      return CheckResult.warning(
          REACH,
          "the name of the seed " + seed + " is unknown",
          "correct 'seeds', or this machine's DNS");
    } catch (IOException e) {
      return CheckResult.warning(
          REACH,
          "the seed " + seed + " does not answer: " + e.getMessage(),
          "start that node, and let its firewall pass the port, TCP and UDP");
    }
  }
}
