// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.rhizome.mesh.v1.BundleLedger;
import io.rhizome.node.models.bundles.format.BundleHead;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** What this node remembers of the bundles that it has taken. Every list is bounded. Immutable. */
record Ledger(BundleLedger stored) {
  static final Ledger EMPTY = new Ledger(BundleLedger.getDefaultInstance());

  /** A node that was off while the site took several bundles gets this many from its peers. */
  static final int MAX_KEPT = 4;

  private static final int MAX_SEEN = 256;
  private static final int MAX_BROUGHT = 1_024;

  boolean hasSeen(String id) {
    return stored.getSeenList().contains(id) || keptIds().contains(id);
  }

  boolean hasBrought(String manifest) {
    return stored.getBroughtList().contains(manifest);
  }

  List<String> keptIds() {
    return stored.getKeptList().stream().map(BundleLedger.Kept::getId).toList();
  }

  /**
   * The time at which the latest bundle was written; 0 before the first. A time in the future comes
   * from a wrong clock, and does not count.
   */
  long latestMillis(long nowMillis) {
    return stored.getKeptList().stream()
        .mapToLong(BundleLedger.Kept::getWrittenMillis)
        .filter(millis -> millis <= nowMillis)
        .max()
        .orElse(0);
  }

  /** The kept bundle with the newest policy, if that is beyond a version. */
  Optional<BundleLedger.Kept> aheadOf(long version) {
    return stored.getKeptList().stream()
        .filter(kept -> kept.getPolicyVersion() > version)
        .max(Comparator.comparingLong(BundleLedger.Kept::getPolicyVersion));
  }

  /** Adds a bundle. It displaces the one that was written first. */
  Ledger with(BundleLedger.Kept bundle) {
    if (hasSeen(bundle.getId())) {
      return this;
    }
    List<BundleLedger.Kept> others =
        stored.getKeptList().stream()
            .sorted(Comparator.comparingLong(BundleLedger.Kept::getWrittenMillis))
            .toList();
    return new Ledger(
        stored.toBuilder()
            .clearKept()
            .addAllKept(append(others, List.of(bundle), MAX_KEPT))
            .clearSeen()
            .addAllSeen(append(stored.getSeenList(), List.of(bundle.getId()), MAX_SEEN))
            .build());
  }

  Ledger withBrought(List<String> manifests) {
    return new Ledger(
        stored.toBuilder()
            .clearBrought()
            .addAllBrought(append(stored.getBroughtList(), manifests, MAX_BROUGHT))
            .build());
  }

  /**
   * Returns whether a confirmation replaces the known one. It does if its time or its version is
   * later, or if the known time is in the future.
   *
   * @param millis 0 if the bundle confirms nothing
   */
  boolean takesConfirmation(long version, long millis, long nowMillis) {
    long known = stored.getConfirmedMillis();
    return millis > 0
        && (millis > known
            || version > stored.getConfirmedVersion()
            || (millis < known && nowMillis < known));
  }

  /** Notes that a version of policy was the newest at a time, if {@link #takesConfirmation}. */
  Ledger withConfirmation(long version, long millis, long nowMillis) {
    return !takesConfirmation(version, millis, nowMillis)
        ? this
        : new Ledger(
            stored.toBuilder().setConfirmedMillis(millis).setConfirmedVersion(version).build());
  }

  /** Adds loads. Of each model, only the newest version stays. */
  Ledger withLoads(List<BundleLedger.Load> more) {
    Map<String, BundleLedger.Load> byModel = new LinkedHashMap<>();
    Stream.concat(stored.getLoadsList().stream(), more.stream())
        .forEach(load ->
            byModel.merge(
                load.getModel(),
                load,
                (one, other) -> one.getVersion() > other.getVersion() ? one : other));
    return withOnly(append(List.copyOf(byModel.values()), List.of(), BundleHead.MAX_ITEMS));
  }

  Ledger without(BundleLedger.Load done) {
    return withOnly(stored.getLoadsList().stream().filter(load -> !load.equals(done)).toList());
  }

  private Ledger withOnly(List<BundleLedger.Load> loads) {
    return new Ledger(stored.toBuilder().clearLoads().addAllLoads(loads).build());
  }

  private static <T> List<T> append(List<T> earlier, List<T> later, int most) {
    List<T> all = Stream.concat(earlier.stream(), later.stream()).distinct().toList();
    return all.subList(Math.max(0, all.size() - most), all.size());
  }
}
