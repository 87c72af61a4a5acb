// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.SightingList;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.util.Collection;
import java.util.List;

/** Keeps the sightings on disk, as a {@code SightingList}. Thread-safe; blocks. */
public final class SightingsFile {
  private static final StateFormat<SightingList> FORMAT =
      StateFormat.fetched(NodeFiles.codecOf(SightingList.parser()));

  /** The time between two writes if nothing changes: the error of last-seen times after a crash. */
  static final long REFRESH_MILLIS = 600_000;

  /**
   * The pause between two writes for each member, so that a large mesh does not wear out a disk.
   */
  private static final long PAUSE_PER_MEMBER_MILLIS = 30;

  private final StateFile<SightingList> file;
  private List<Gist> written = List.of();
  private long writtenMillis;

  /** The part of a sighting whose change is worth a write. Labels change with measurements. */
  private record Gist(
      NodeId id, List<Endpoint> addresses, long lastSeenMillis, List<Residency> models) {
    static Gist of(Sighting sighting) {
      return new Gist(
          sighting.id(),
          MemberAddresses.mesh(sighting.state()),
          sighting.endingAt(-1).seenMillis(),
          sighting.allModels());
    }
  }

  public SightingsFile(StateDirectory state) {
    this.file = state.file("members", FORMAT);
  }

  /** Reads the file. Gives an empty list if it is damaged, because peers know the same. */
  public List<Sighting> load() {
    try {
      return file.read().map(SightingMessages::fromMessage).orElse(List.of());
    } catch (IllegalArgumentException e) {
      return List.of();
    }
  }

  /** Writes the sightings if they have changed, or if the file is old. */
  public synchronized void saveIfDue(Collection<Sighting> sightings, long nowMillis) {
    long age = Math.abs(nowMillis - writtenMillis);
    if (age >= PAUSE_PER_MEMBER_MILLIS * sightings.size()
        && (age >= REFRESH_MILLIS || !gist(sightings).equals(written))) {
      save(sightings, nowMillis);
    }
  }

  /** Writes the sightings, once the disk takes them. */
  public synchronized void save(Collection<Sighting> sightings, long nowMillis) {
    SightingList.Builder list = SightingList.newBuilder();
    sightings.forEach(
        each -> list.addMembers(SightingMessages.toMessage(each.endingAt(nowMillis))));
    file.writeEventually(list.build());
    written = gist(sightings);
    writtenMillis = nowMillis;
  }

  private static List<Gist> gist(Collection<Sighting> sightings) {
    return sightings.stream().map(Gist::of).toList();
  }
}
