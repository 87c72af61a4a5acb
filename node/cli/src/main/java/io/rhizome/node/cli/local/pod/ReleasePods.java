// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import io.rhizome.gossip.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Optional;

/**
 * The pods of a release, ready or not.
 *
 * @param peers the DNS name of the headless Service, and the mesh port
 */
record ReleasePods(Endpoint peers) {
  private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  /**
   * Returns the address of a pod that runs a node, which shows that the release has a mesh. A pod
   * that is still being prepared does not listen.
   */
  Optional<String> findRunningNode() {
    try {
      return Arrays.stream(InetAddress.getAllByName(peers.host()))
          .filter(this::listens)
          .findFirst()
          .map(InetAddress::getHostAddress);
    } catch (UnknownHostException e) {
      // The name does not exist until the first pod's address is published.
      return Optional.empty();
    }
  }

  private boolean listens(InetAddress pod) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(pod, peers.port()), CONNECT_TIMEOUT_MILLIS);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
