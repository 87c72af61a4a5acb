// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.Probe;
import io.rhizome.gossip.swim.members.RemoteSite;
import io.rhizome.gossip.swim.port.SwimOutput;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Watches the sites across metered links with a number of probes that is independent of their size.
 * A site finds the failures of its own members, so only the outage of a whole site is left.
 *
 * <ul>
 *   <li>If a probe fails and its site has been silent since it began, one more member is probed. If
 *       the site stays silent, all its members are suspected.
 *   <li>If all metered sites are silent, this node's own site may be cut off. A speaker then also
 *       tries two other sites, and suspects all metered members if these stay silent too.
 *   <li>Every node probes a random site now and then. This <em>audit</em> measures the round-trip
 *       time, and finds an outage whose {@link Bridge} failed at both ends. The interval grows with
 *       the mesh, so that a site sends and receives at most one audit in 40 s on average.
 * </ul>
 */
final class SiteWatch {
  private static final long SECOND = 1_000_000_000L;
  private static final long AUDIT_NANOS = 40 * SECOND;

  /** Replaces {@link #AUDIT_NANOS} while a site has no round-trip time. */
  private static final long FIRST_AUDIT_NANOS = 8 * SECOND;

  /** The time for the further probes to raise a sign of life. */
  private static final long SILENCE_NANOS = 12 * SECOND;

  /** The least time between two probes of a member that is unreachable but not suspected. */
  private static final long RECHECK_NANOS = 30 * SECOND;

  private static final int OTHER_SITES = 2;

  private final Random random;
  private final MemberTable table;
  private final Bridges.Prober prober;
  private final Map<RemoteSite, Silence> silentSites = new LinkedHashMap<>();
  private @Nullable Silence cutOff;

  /** The share of the current audit interval that is left. The interval may change meanwhile. */
  private double untilAudit = Double.NaN;

  private record Silence(long sinceNanos, long untilNanos) {}

  SiteWatch(Random random, MemberTable table, Bridges.Prober prober) {
    this.random = random;
    this.table = table;
    this.prober = prober;
  }

  /** Handles a failed probe of a metered member. */
  void onFailed(long now, Probe probe, boolean speaker) {
    RemoteSite site = probe.peer.site;
    if (site == null
        || site.heardNanos >= probe.startedNanos
        || silentSites.containsKey(site)
        || cutOff != null) {
      return;
    }
    Silence silence = new Silence(probe.startedNanos, now + SILENCE_NANOS);
    silentSites.put(site, silence);
    probeAny(now, 1, peer -> peer.site == site);
    if (speaker && table.sites().heardNanos() < probe.startedNanos) {
      cutOff = silence;
      probeAny(now, OTHER_SITES, peer -> peer.site != site);
    }
  }

  /** Suspects silent sites, and starts the probes that are due. Call each second. */
  void review(long now, SwimOutput out) {
    for (RemoteSite site : List.copyOf(silentSites.keySet())) {
      Silence silence = silentSites.get(site);
      if (silence == null || site.heardNanos >= silence.sinceNanos()) {
        silentSites.remove(site);
      } else if (now - silence.untilNanos() >= 0) {
        silentSites.remove(site);
        suspectAll(now, peer -> peer.site == site, out);
      }
    }
    Silence silence = cutOff;
    if (silence != null && table.sites().heardNanos() >= silence.sinceNanos()) {
      cutOff = null;
    } else if (silence != null && now - silence.untilNanos() >= 0) {
      cutOff = null;
      suspectAll(now, peer -> true, out);
    }
    if (cutOff == null && table.usable().meteredCount() > 0) {
      probeAny(now, 1, peer -> needsRecheck(now, peer));
      audit(now);
    }
  }

  private static boolean needsRecheck(long now, Peer peer) {
    return peer.shownReachability.equals(Reachability.NONE)
        && (now - peer.probedNanos >= RECHECK_NANOS || peer.sinceNanos > peer.probedNanos);
  }

  private void audit(long now) {
    Set<RemoteSite> sites = new LinkedHashSet<>();
    int ownSize = 1;
    for (Peer peer : table.usable()) {
      RemoteSite site = peer.site;
      if (site == null) {
        ownSize++;
      } else if (peer.metered) {
        sites.add(site);
        table.links().adoptSiteRoundTrip(peer, site);
      }
    }
    List<RemoteSite> all = new ArrayList<>(sites);
    List<RemoteSite> unmeasured = all.stream().filter(site -> site.rttNanos < 0).toList();
    double sharedBy = Math.max(ownSize, (double) table.usableCount() / all.size());
    if (Double.isNaN(untilAudit)) {
      untilAudit = random.nextDouble();
    }
    untilAudit -= SECOND / (sharedBy * (unmeasured.isEmpty() ? AUDIT_NANOS : FIRST_AUDIT_NANOS));
    if (untilAudit <= 0) {
      untilAudit = 0.5 + random.nextDouble();
      List<RemoteSite> due = unmeasured.isEmpty() ? all : unmeasured;
      RemoteSite site = due.get(random.nextInt(due.size()));
      probeAny(now, 1, peer -> peer.site == site);
    }
  }

  private void probeAny(long now, int count, Predicate<Peer> fits) {
    Predicate<Peer> candidate = peer -> peer.metered && peer.suspicion == null && fits.test(peer);
    table.usable().sample(random, count, candidate).forEach(peer -> prober.probe(now, peer));
  }

  private void suspectAll(long now, Predicate<Peer> fits, SwimOutput out) {
    for (Peer peer : table.usable()) {
      if (peer.metered && fits.test(peer)) {
        table.suspectMember(now, peer, true, out);
        table.links().onSuspected(now, peer, out);
      }
    }
  }
}
