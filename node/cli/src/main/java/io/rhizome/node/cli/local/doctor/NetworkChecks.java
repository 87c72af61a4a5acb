// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.local.checks.CheckResult;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/** Checks that a node can open its ports. Blocks. */
record NetworkChecks(NodeConfig config) {
  private static final int FIRST_UNPRIVILEGED_PORT = 1_024;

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
          (port < FIRST_UNPRIVILEGED_PORT
                  ? "a port below 1024 needs CAP_NET_BIND_SERVICE, which the systemd service has; else "
                  : "")
              + "stop the program that has the port, or change '"
              + key
              + "'; the bind address must be one of this machine");
    }
  }
}
