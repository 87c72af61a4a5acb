// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.gossip.Endpoint;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The place where {@code rhizome connect} keeps its state between runs. */
public final class ConnectState {
  /** The file that {@code connect CODE} writes. */
  public static final String PAIRING = "pairing";

  /** The file with the process id and the address of the paired endpoint, a line each. */
  private static final String LAST_RUN = "last-run";

  private static final int CONNECT_MILLIS = 1_000;

  private ConnectState() {}

  /** Follows the XDG specification. The directory may be absent. */
  public static Path directory(Map<String, String> environment) {
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    String state = environment.getOrDefault("XDG_STATE_HOME", "");
    return (state.isEmpty() ? Path.of(home, ".local", "state") : Path.of(state)).resolve("rhizome");
  }

  /** Returns whether a code has made this machine a client, and it has no node of a plain up. */
  public static boolean isOnlyClient() {
    return Files.exists(directory(System.getenv()).resolve(PAIRING))
        && !Files.exists(UserMesh.ofThisUser().directory());
  }

  /** Records that this process runs the paired endpoint, so that later commands find it. */
  public static void announce(Path directory, Endpoint address) throws IOException {
    ProcessHandle self = ProcessHandle.current();
    DurableFiles.replacePrivate(directory.resolve(LAST_RUN), self.pid() + "\n" + address + "\n");
  }

  /** Returns the address of the paired endpoint, if it runs. */
  public static Optional<Endpoint> runningAt(Path directory) {
    try {
      List<String> lines = Files.readAllLines(directory.resolve(LAST_RUN));
      // After a reboot, another process may have the id.
      return lines.size() == 2 && ProcessHandle.of(Long.parseLong(lines.get(0))).isPresent()
          ? Optional.of(Endpoint.parse(lines.get(1))).filter(ConnectState::listens)
          : Optional.empty();
    } catch (IOException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Returns whether a port of this machine accepts connections. */
  static boolean listens(Endpoint address) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_MILLIS);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
