// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.UsableMembers;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnRecords;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Schedules join requests to seeds. An isolated node retries its seeds indefinitely with capped
 * exponential back-off. A joined node occasionally contacts a seed that is not a usable member, so
 * that the sides of a long partition merge again.
 *
 * <p>The driver may also name <em>leads</em>: addresses at which members that are out of contact
 * may be. They are tried like seeds, and by stream too, because a near member that answers
 * datagrams shows nothing about the path to the others. A joined node tries one in each attempt,
 * and all during the first attempts of a search.
 *
 * <p>In a mesh with metered links, any such seed may lie across one. Only the root of the {@link
 * SiteTree} then keeps the full rate, and all other nodes together make as many attempts as one.
 */
final class SeedContact {
  private static final int MAX_SEEDS_AT_ONCE = 8;

  private static final int MAX_METERED_SEEDS_AT_ONCE = 2;

  /** The attempts of a search, which lasts about 15 s. */
  private static final int SEARCH_ATTEMPTS = 5;

  private final GossipConfig config;
  private final Random random;
  private List<Endpoint> given = List.of();
  private List<Endpoint> seeds = List.of();
  private final Map<Endpoint, Peer> members = new LinkedHashMap<>();
  private Supplier<List<Endpoint>> leads = List::of;
  private boolean hasLeads;
  private int searchAttemptsLeft;
  private boolean unanswered;
  private long pauseNanos;
  private long nextNanos = Long.MAX_VALUE;

  /**
   * A join attempt.
   *
   * @param seeds the seeds to contact
   * @param streamed those of them that are also contacted by stream
   * @param nobodyAnswered true if the node is still isolated after an earlier attempt
   * @param retryNanos the delay until the next attempt
   */
  record Attempt(
      List<Endpoint> seeds, List<Endpoint> streamed, boolean nobodyAnswered, long retryNanos) {}

  SeedContact(GossipConfig config, Random random) {
    this.config = config;
    this.random = random;
    this.pauseNanos = config.joinBackoffMinNanos();
  }

  void join(long now, List<Endpoint> newSeeds) {
    given = List.copyOf(newSeeds);
    resetSeeds(now, given);
  }

  /** Restarts joining, with former members as additional seeds. */
  void joinAgain(long now, List<Endpoint> before) {
    Set<Endpoint> all = new LinkedHashSet<>(given);
    all.addAll(before);
    resetSeeds(now, List.copyOf(all));
  }

  /** Sets the source of leads, which each attempt asks, and begins to try them. */
  void search(long now, Supplier<List<Endpoint>> source) {
    leads = source;
    hasLeads = true;
    searchAttemptsLeft = SEARCH_ATTEMPTS;
    resetSeeds(now, seeds);
  }

  private void resetSeeds(long now, List<Endpoint> addresses) {
    seeds = addresses;
    members.clear();
    nextNanos = seeds.isEmpty() && !hasLeads ? Long.MAX_VALUE : now;
    pauseNanos = config.joinBackoffMinNanos();
    unanswered = false;
  }

  boolean isDue(long now) {
    return nextNanos != Long.MAX_VALUE && now - nextNanos >= 0;
  }

  long nextDeadlineNanos() {
    return nextNanos;
  }

  /** Sends join requests if an attempt is due. */
  void onTick(long now, MemberTable table, SiteTree tree, OwnRecords own, SwimOutput out) {
    if (!isDue(now)) {
      return;
    }
    Attempt attempt = attempt(now, table.usable());
    List<Endpoint> chosen = attempt.seeds();
    if (table.sites().wasEverMetered()) {
      boolean turn = tree.isRoot() || random.nextInt(table.usableCount()) == 0;
      chosen = new ArrayList<>(chosen);
      Collections.shuffle(chosen, random); // Or the seeds would keep the leads from being tried.
      chosen = first(chosen, turn ? MAX_METERED_SEEDS_AT_ONCE : 0);
    }
    if (attempt.nobodyAnswered()) {
      out.onEvent(new SwimEvent.NoSeedReachable(attempt.seeds(), attempt.retryNanos()));
    }
    List<Message> join = List.of(new Message.Join(own.alive()));
    for (Endpoint seed : chosen) {
      out.sendToSeed(seed, join);
      if (attempt.streamed().contains(seed)) {
        out.streamToSeed(seed, join);
      }
    }
  }

  /** Selects the seeds for a due attempt and schedules the next attempt. */
  Attempt attempt(long now, UsableMembers inUse) {
    List<Endpoint> led = leads.get();
    boolean firstOfSearch = searchAttemptsLeft == SEARCH_ATTEMPTS;
    searchAttemptsLeft = led.isEmpty() ? 0 : Math.max(0, searchAttemptsLeft - 1);
    List<Endpoint> chosen = new ArrayList<>(seeds);
    if (inUse.size() == 0 && !(chosen.isEmpty() && led.isEmpty())) {
      boolean previousFailed = unanswered;
      unanswered = true;
      long pause = backOff(now);
      Collections.shuffle(chosen, random);
      List<Endpoint> all = union(first(chosen, MAX_SEEDS_AT_ONCE), led);
      return new Attempt(all, previousFailed ? all : List.of(), previousFailed, pause);
    }
    unanswered = false;
    chosen.removeIf(seed -> isMember(seed, inUse));
    chosen = new ArrayList<>(union(chosen, led));
    Collections.shuffle(chosen, random);
    if (searchAttemptsLeft > 0) {
      return new Attempt(chosen, firstOfSearch ? List.of() : led, false, backOff(now));
    }
    pauseNanos = config.joinBackoffMinNanos();
    nextNanos = now + config.joinBackoffMaxNanos();
    return new Attempt(first(chosen, 1), led, false, config.joinBackoffMaxNanos());
  }

  /** Schedules the next attempt after a pause that grows, and returns the pause. */
  private long backOff(long now) {
    long pause = pauseNanos + random.nextLong(pauseNanos / 4 + 1);
    pauseNanos =
        new Backoff(config.joinBackoffMinNanos(), config.joinBackoffMaxNanos()).next(pauseNanos);
    nextNanos = now + pause;
    return pause;
  }

  private static List<Endpoint> union(List<Endpoint> one, List<Endpoint> other) {
    return Stream.concat(one.stream(), other.stream()).distinct().toList();
  }

  /** True if a seed is the address of a usable member. Caches the match. */
  private boolean isMember(Endpoint seed, UsableMembers inUse) {
    Peer before = members.get(seed);
    if (before != null && before.usableIndex >= 0 && before.contact.mesh().equals(seed)) {
      return true;
    }
    members.remove(seed);
    for (Peer peer : inUse) {
      if (peer.contact.mesh().equals(seed)) {
        members.put(seed, peer);
        return true;
      }
    }
    return false;
  }

  /** Schedules an early attempt after the last usable member was lost. */
  void onAlone(long now) {
    if (!seeds.isEmpty() || hasLeads) {
      nextNanos = Math.min(nextNanos, now + config.joinBackoffMinNanos());
    }
  }

  private static List<Endpoint> first(List<Endpoint> list, int count) {
    return List.copyOf(list.subList(0, Math.min(list.size(), count)));
  }
}
