// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.mesh.v1.MeetingPoints;
import io.rhizome.node.base.runtime.SlowingSchedule;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the addresses of a few leaves that accept connections. If the rest of the mesh is gone,
 * the leaves join each other there, and gossip follows them all until it returns. Thread-safe.
 */
final class FallbackSeeds {
  private static final Logger log = LoggerFactory.getLogger(FallbackSeeds.class);
  private static final StateFormat<MeetingPoints> FORMAT =
      StateFormat.fetched(NodeFiles.codecOf(MeetingPoints.parser()));

  private final DirectoryClient client;
  private final Supplier<MembershipView> membership;
  private final StateFile<MeetingPoints> file;
  private final SlowingSchedule schedule = new SlowingSchedule();
  private MeetingPoints saved;
  private volatile MeetingPoints latest;

  /** Reads the stored addresses, which blocks. */
  FallbackSeeds(DirectoryClient client, Supplier<MembershipView> membership, StateDirectory state) {
    this.client = client;
    this.membership = membership;
    file = state.file("meeting-points", FORMAT);
    saved = file.read().orElse(MeetingPoints.getDefaultInstance());
    latest = saved;
  }

  /** Asks for the addresses ever more rarely, and stores them. Call it from one thread; blocks. */
  void tick(long nowNanos) {
    MeetingPoints points = latest;
    if (!points.equals(saved)) {
      saved = points;
      file.writeEventually(points);
    }
    if (client.isLeaf() && schedule.isDue(nowNanos) && !client.directories().isEmpty()) {
      schedule.onAttempt(nowNanos);
      var _ =
          client
              .askForMeetingPoints()
              .thenAccept(answer -> latest = answer)
              .exceptionally(failure -> {
                log.debug("no meeting points: {}", failure.getMessage());
                return null;
              });
    }
  }

  /** The addresses that are no member's; empty while a directory is in reach. Does not block. */
  List<Endpoint> leads() {
    if (!client.isLeaf() || !client.directories().isEmpty()) {
      return List.of();
    }
    List<Endpoint> leads = new ArrayList<>(parse(latest));
    membership.get().members().values().stream()
        .filter(member -> member.status().usable())
        .forEach(member -> leads.remove(member.state().mesh()));
    return Collections.unmodifiableList(leads);
  }

  boolean contains(Member member) {
    return parse(latest).contains(member.state().mesh());
  }

  private static List<Endpoint> parse(MeetingPoints points) {
    try {
      return points.getAddressesList().stream()
          .limit(DirectoryQueries.MEETING_POINTS)
          .map(Endpoint::parse)
          .toList();
    } catch (IllegalArgumentException e) {
      log.debug("a meeting point is malformed: {}", e.getMessage());
      return List.of();
    }
  }
}
