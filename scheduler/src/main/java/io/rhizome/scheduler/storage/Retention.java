// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.storage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;

/**
 * Chooses the versions that a node may delete from its store. A pure function of its arguments.
 *
 * <p>A version stays if it is among the newest of its model, if it is current, or if it is pinned
 * or placed on this node. A version that policy names goes only from a node that does not serve it,
 * and only while another node does. Nodes therefore cannot delete its last two copies at once.
 */
public final class Retention {
  /** The fewest versions of a model that stay: the newest, and one to go back to. */
  public static final int MIN_KEPT = 2;

  private Retention() {}

  /** The reason why a node has a version. */
  public enum Use {
    /** Only the files are there. */
    STORED,
    /** The version is served only because it was pushed to this node. */
    PUSHED,
    /** An operator pinned or loaded it, or placement serves it. */
    NEEDED
  }

  /** A version in this node's store, with the caller's handle for it. */
  public record StoredVersion<T>(T id, String model, long version, Use use) {}

  /**
   * The state of one model in the mesh.
   *
   * @param keep the number of newest versions that stay
   * @param known the versions that living nodes hold, this one included
   * @param current the versions that the name stands for, here or in the mesh, or soon will
   * @param named the versions that policy names
   * @param servedElsewhere the versions that another living node serves
   */
  public record ModelState(
      int keep,
      NavigableSet<Long> known,
      Set<Long> current,
      Set<Long> named,
      Set<Long> servedElsewhere) {
    private int newerThan(long version) {
      return known.tailSet(version, false).size();
    }

    private boolean canSpare(StoredVersion<?> stored) {
      long version = stored.version();
      return stored.use() != Use.NEEDED
          && newerThan(version) >= Math.max(MIN_KEPT, keep)
          && !current.contains(version)
          && (!named.contains(version)
              || (stored.use() == Use.STORED && servedElsewhere.contains(version)));
    }
  }

  /**
   * Returns the versions that may go, oldest first: the one with the most newer versions leads.
   *
   * @param models the models whose versions may be deleted at all, by name
   */
  public static <T> List<T> expendable(
      List<StoredVersion<T>> store, Map<String, ModelState> models) {
    record Aged<T>(T id, int newer) {}
    List<Aged<T>> expendable = new ArrayList<>();
    for (StoredVersion<T> stored : store) {
      ModelState model = models.get(stored.model());
      if (model != null && model.canSpare(stored)) {
        expendable.add(new Aged<>(stored.id(), model.newerThan(stored.version())));
      }
    }
    expendable.sort(Comparator.comparingInt(aged -> -aged.newer()));
    return expendable.stream().map(Aged::id).toList();
  }
}
