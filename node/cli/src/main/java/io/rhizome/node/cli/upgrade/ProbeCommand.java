// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import io.rhizome.gossip.Endpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * {@code rhizome upgrade probe}: tells the loader whether the links of a release on trial are down.
 * The loader waits while they are, and blames the release while they are up, so both answers must
 * be sure. Any other exit status means that the command cannot tell.
 */
@Command(
    name = "probe",
    description = "For the loader: exit with status 3 if none of these peers accepts a connection.")
final class ProbeCommand implements Callable<Integer> {
  private static final int LINKS_DOWN = 3;
  private static final int UNKNOWN = 4;
  private static final int TIMEOUT_MILLIS = 5_000;

  @Parameters(arity = "1..*", paramLabel = "HOST:PORT", description = "The mesh address of a peer.")
  List<String> addresses = List.of();

  @Override
  public Integer call() {
    boolean proxied =
        System.getenv().entrySet().stream()
            .anyMatch(variable ->
                variable.getKey().matches("(?i)(https?|all)_proxy")
                    && !variable.getValue().isEmpty());
    if (proxied) {
      return UNKNOWN;
    }
    return addresses.stream().map(Endpoint::parse).anyMatch(ProbeCommand::accepts) ? 0 : LINKS_DOWN;
  }

  private static boolean accepts(Endpoint peer) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(peer.host(), peer.port()), TIMEOUT_MILLIS);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
