// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.sources;

import io.rhizome.it.PortPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

/** An HTTP proxy that wants a password. */
public final class Tinyproxy implements AutoCloseable {
  public static final String PASSWORD = "pr0xy-pa55";

  private static final String LOG = "tinyproxy.log";

  private final ProgramHost host;
  private final int port = PortPlan.freeTcpPort();
  private final Process proxy;

  /** Starts a proxy. The host's directory can have only one. */
  public Tinyproxy(ProgramHost host) throws IOException {
    this.host = host;
    Files.writeString(
        host.directory().resolve("tinyproxy.conf"),
        "Listen %s\nPort %d\nBasicAuth plant %s\nLogLevel Info\n"
            .formatted(host.address(), port, PASSWORD));
    proxy =
        host.startUntil(
            "Accepting connections", LOG, "tinyproxy", List.of("-d", "-c", "tinyproxy.conf"));
  }

  public static boolean isInstalled() {
    return ProgramHost.find("tinyproxy").isPresent();
  }

  /** The value for {@code HTTPS_PROXY}. */
  public String url() {
    return "http://plant:" + PASSWORD + "@" + host.address() + ":" + port;
  }

  /** Tests whether a client has asked for a tunnel to this port. */
  public boolean hasTunnelledTo(int serverPort) throws IOException {
    return host.count(LOG, "CONNECT " + host.address() + ":" + serverPort) > 0;
  }

  @Override
  public void close() {
    proxy.destroyForcibly().onExit().join();
  }
}
