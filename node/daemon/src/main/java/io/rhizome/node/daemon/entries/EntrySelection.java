// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.entries;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.v1.EntryNode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Selects the members that a client is told of: one of each site, the nearest sites first, then a
 * second of each, and so on. A client that moves finds further sites through its next entry.
 *
 * <p>Members that can only dial out come last, because only clients in their network reach them.
 */
final class EntrySelection {
  static final int MAX_ENTRIES = 16;

  /** More nodes of one site add probes, but hardly any safety. */
  static final int MAX_PER_SITE = 3;

  private record Ranked(Member member, int rankInSite) {}

  private EntrySelection() {}

  /** Returns the entries in the order of their ids, so that the list changes rarely. */
  static List<EntryNode> of(MembershipView view, Predicate<Member> allowed) {
    Map<String, Integer> counts = new HashMap<>();
    List<Ranked> ranked =
        view.members().values().stream()
            .filter(member -> member.status() != Member.Status.LEFT && allowed.test(member))
            .sorted(
                Comparator.comparing((Member member) -> !member.id().equals(view.self()))
                    .thenComparing(member -> !member.status().usable())
                    .thenComparing(member -> member.relaying().dialsOutOnly()))
            .map(member -> new Ranked(member, counts.merge(site(member), 1, Integer::sum)))
            .toList();
    return ranked.stream()
        .filter(each -> each.rankInSite() <= MAX_PER_SITE || site(each.member()).isEmpty())
        .sorted(
            Comparator.comparing((Ranked each) -> isHidden(each.member(), view))
                .thenComparingInt(Ranked::rankInSite)
                .thenComparingLong(each -> distance(each.member())))
        .limit(MAX_ENTRIES)
        .map(Ranked::member)
        .sorted(Comparator.comparing(Member::id))
        .map(EntrySelection::entry)
        .toList();
  }

  /** The client has reached this node, so it may reach the others of this site. */
  private static boolean isHidden(Member member, MembershipView view) {
    return member.relaying().dialsOutOnly()
        && view.member(view.self()).filter(self -> site(self).equals(site(member))).isEmpty();
  }

  private static long distance(Member member) {
    return member.status().usable() && member.rttNanos() >= 0 ? member.rttNanos() : Long.MAX_VALUE;
  }

  private static String site(Member member) {
    return member.state().labels().getOrDefault("site", "");
  }

  private static EntryNode entry(Member member) {
    return EntryNode.newBuilder()
        .setId(ByteString.copyFrom(member.id().bytes()))
        .setAddress(member.state().api().toString())
        .setSite(site(member))
        .addAllOtherAddresses(
            MemberAddresses.api(member.state()).stream().skip(1).map(Endpoint::toString).toList())
        .build();
  }
}
