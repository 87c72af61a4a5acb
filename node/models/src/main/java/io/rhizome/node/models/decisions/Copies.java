// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions;

import io.rhizome.scheduler.Holders;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The copies of one stored model that a node knows of, on absent nodes too. Immutable. */
public record Copies(List<Copy> all) {
  public static final Copies NONE = new Copies(List.of());

  /** The place of a copy, as seen from this node. */
  public enum Where {
    HERE,
    OWN_SITE,
    OTHER_SITE
  }

  /** The use of a copy. */
  public enum Use {
    /** Only the files are there. */
    STORED,
    /** The node is paused, so it does not tell whether it serves the version. */
    PAUSED,
    /** The copy takes over if the others fail. */
    STANDBY,
    /** The copy takes requests. */
    ACTIVE
  }

  /**
   * A node's copy of one version.
   *
   * @param present false if the node is away, and this is the last that is known of it
   * @param silent true if the node runs a release that tells nobody of its pushes
   */
  public record Copy(long version, Use use, Where where, boolean present, boolean silent) {
    boolean isServed() {
      return use == Use.STANDBY || use == Use.ACTIVE;
    }

    boolean isActive() {
      return use == Use.ACTIVE;
    }

    boolean isHere() {
      return where == Where.HERE;
    }

    boolean isAtOwnSite() {
      return where != Where.OTHER_SITE;
    }

    boolean answers() {
      return present && isServed();
    }

    /** True if the copy answers, or may do so again without an operator. */
    boolean isInService() {
      return answers() || use == Use.ACTIVE || use == Use.PAUSED;
    }
  }

  Copies where(Predicate<Copy> test) {
    return new Copies(all.stream().filter(test).toList());
  }

  boolean has(long version, Predicate<Copy> test) {
    return all.stream().anyMatch(copy -> copy.version() == version && test.test(copy));
  }

  NavigableSet<Long> versions(Predicate<Copy> test) {
    return all.stream()
        .filter(test)
        .map(Copy::version)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Counts the active copies of a version. Standbys count as one, and only in place of those. */
  long count(long version) {
    long active = all.stream().filter(copy -> copy.version() == version && copy.isActive()).count();
    return Math.max(active, has(version, Copy::isServed) ? 1 : 0);
  }

  /** See {@link Holders#leadingVersion}. */
  long leadingVersion() {
    return Holders.leadingVersion(versions(Copy::isServed), this::count);
  }
}
