// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The connections on which the broker sent one message, and the limits that follow from them. */
final class MessageTrail {
  /** An owner passes the notes on its ids to the other nodes once a second. */
  private static final Duration NOTES_PERIOD = Duration.ofSeconds(1);

  /** Notes are kept for two minutes, and may be some seconds older than the owner's last packet. */
  private static final Duration NOTES_LIFE = Duration.ofSeconds(115);

  private final List<Connection> connections = new ArrayList<>();

  /** The nodes that read the topic later, and to which a queued message may have moved. */
  private final Set<MeshNode> laterOwners = new LinkedHashSet<>();

  /** A node's connection to the broker, as the broker sees it. */
  static final class Connection {
    private final MeshNode node;
    private final Duration opened;
    private Duration heard;
    private @Nullable Duration firstMessage;

    Connection(MeshNode node, Duration now) {
      this.node = node;
      opened = now;
      heard = now;
    }

    void onHeard(Duration now) {
      heard = now;
    }

    @Override
    public String toString() {
      return "%s from %d to %d ms".formatted(node, opened.toMillis(), heard.toMillis());
    }
  }

  void onSent(Connection connection, Duration now) {
    if (connection.firstMessage == null) {
      connection.firstMessage = now;
    }
    connections.add(connection);
  }

  boolean wasSent() {
    return !connections.isEmpty();
  }

  void onNewOwner(MeshNode node) {
    laterOwners.add(node);
  }

  /** Returns the only connection that has had the message, while no other node may have it. */
  Optional<Connection> onlyConnection() {
    return connections.size() == 1 && laterOwners.isEmpty()
        ? Optional.of(connections.get(0))
        : Optional.empty();
  }

  /** Returns the number of ids that the message may have. */
  int mostIds(Stage stage) {
    return 1
        + (int)
            IntStream.range(1, connections.size())
                .filter(i -> isInDoubt(stage, connections.get(i - 1), connections.get(i)))
                .count();
  }

  /** The cases follow "The id of a message" in node/pipelines/README.md. */
  private static boolean isInDoubt(Stage stage, Connection last, Connection next) {
    boolean brief =
        last.firstMessage == null
            || last.heard.minus(last.firstMessage).compareTo(NOTES_PERIOD) < 0;
    boolean late = next.opened.minus(last.heard).compareTo(NOTES_LIFE) > 0;
    return brief || late || wereApart(stage, last, next.node) || lostItsNotes(stage, last, next);
  }

  /**
   * Only an owner saves its notes. Another node has none if its process was gone at the owner's
   * end.
   */
  private static boolean lostItsNotes(Stage stage, Connection last, Connection next) {
    return !next.node.equals(last.node)
        && stage.outagesSince(last.heard).stream()
            .filter(outage -> ProcessFaults.endsTheProcess(outage) && outage.isDown(next.node))
            .anyMatch(outage -> outage.overlaps(last.heard, next.opened));
  }

  /** Returns whether one fault kept all notes of a connection from the next owner. */
  private static boolean wereApart(Stage stage, Connection last, MeshNode next) {
    return stage.outagesSince(last.opened).stream()
        .filter(outage ->
            (outage.kind().equals("process") && outage.isDown(next))
                || outage.separates(last.node, next))
        .anyMatch(outage ->
            outage.overlaps(last.opened, last.opened) && outage.overlaps(last.heard, last.heard));
  }

  /**
   * Messages and results stay on the disk of a node that leaves in any other way than by a
   * retirement.
   */
  boolean mayBeLost(Stage stage) {
    return connections.stream().anyMatch(connection -> stage.isAbandoned(connection.node))
        || laterOwners.stream().anyMatch(stage::isAbandoned);
  }

  @Override
  public String toString() {
    return connections.toString();
  }
}
