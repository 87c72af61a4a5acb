// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.net.Network;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * Gives each founder a second address, in a VPN. The promises of the other activities must hold
 * while only that address of a node works.
 */
public final class Addresses implements Activity {
  private final Stage stage;
  private final Network network;
  private final List<MeshNode> founders;

  /** The mesh must not have started. */
  public Addresses(Stage stage) {
    this.stage = stage;
    network = stage.world().network();
    founders = stage.members();
    for (MeshNode node : founders) {
      network.joinVpn(node.host());
      removeFixedAddress(node.directory().resolve("rhizome.yaml"));
    }
  }

  /** A node with {@code mesh.advertise} announces no other address. */
  private static void removeFixedAddress(Path settings) {
    try {
      Files.writeString(
          settings, Files.readString(settings).replaceAll("(?m)^ +advertise:.*\n", ""));
      try (FileChannel file = FileChannel.open(settings, StandardOpenOption.WRITE)) {
        file.force(true);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Map<String, Fault> faults() {
    return Map.of("vpn-only", (same, random) -> confineToVpn(random));
  }

  /** The node is out of reach until it and its peers have noticed, which the grace time covers. */
  private Optional<Outage> confineToVpn(Random random) throws Exception {
    MeshNode node =
        Stage.pick(stage.untouched().stream().filter(founders::contains).toList(), random)
            .orElse(null);
    if (node == null) {
      return Optional.empty();
    }
    network.confineToVpn(node.host(), true);
    stage
        .record(new Outage("move", node + " loses its connections", () -> {}).stops(List.of(node)))
        .end(stage.world());
    return Optional.of(
        new Outage(
                "address",
                node + " reaches its peers only through the VPN",
                () -> network.confineToVpn(node.host(), false))
            .affects(List.of(node)));
  }
}
