// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.cluster;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.previous.PreviousMembers;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.members.EnrollmentSource;
import io.rhizome.node.mesh.members.EnrollmentView;
import io.rhizome.node.mesh.members.FarMembers;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The gossip membership, restricted to enrolled nodes whose release works beside this one. Labels
 * from a node's enrollment override the labels that it advertises, and models beyond a peer's
 * rights are left out. At a leaf, it includes the {@link FarMembers} that were fetched. Empty until
 * gossip starts. Thread-safe.
 */
public final class Membership implements Supplier<MembershipView> {
  private final MembershipView emptyView;
  private final EnrollmentSource enrolled;
  private final FarMembers far;
  private volatile @Nullable GossipLoop gossip;
  private volatile @Nullable Latest latest;

  private record Latest(long gossiped, long enrolled, long fetched, MembershipView view) {}

  public Membership(NodeId self, EnrollmentSource enrolled, LongSupplier nanoClock) {
    this.emptyView = new MembershipView(self, 0, new TreeMap<>());
    this.enrolled = enrolled;
    this.far = new FarMembers(this::gossiped, nanoClock);
  }

  private MembershipView gossiped() {
    GossipLoop running = gossip;
    return running == null ? emptyView : running.view();
  }

  /** The running members that are left out because of their release. They get no calls or work. */
  public List<Member> outdated() {
    EnrollmentView now = enrolled.current();
    return gossiped().members().values().stream()
        .filter(
            member -> member.isOutdated() && member.status().usable() && now.isNode(member.id()))
        .map(member -> labelled(member, now.labels(member.id())))
        .toList();
  }

  /** The running members of release 0.6 in a mesh that has given it up. They still get work. */
  public List<Member> leftBehind() {
    EnrollmentView now = enrolled.current();
    return gossiped().members().values().stream()
        .filter(member -> PreviousMembers.isLeftBehind(member, enrolled.isUpgradeFinished()))
        .filter(member -> now.isNode(member.id()))
        .map(member -> labelled(member, now.labels(member.id())))
        .toList();
  }

  public FarMembers far() {
    return far;
  }

  public void attachGossip(GossipLoop started) {
    gossip = started;
  }

  /** Reports to gossip that a request could not reach the member. */
  public void doubt(NodeId id) {
    GossipLoop running = gossip;
    if (running != null) {
      running.probeNow(id);
      far.doubt(id);
    }
  }

  /** See {@link GossipLoop#pingByDatagram}. */
  public CompletionStage<Boolean> pingByDatagram(NodeId id, Endpoint at, Duration limit) {
    GossipLoop running = gossip;
    return running == null
        ? CompletableFuture.completedFuture(false)
        : running.pingByDatagram(id, at, limit);
  }

  /** Registers a listener, which runs on the thread that changed the view and must not block. */
  public void onChange(Consumer<MembershipView> listener) {
    Objects.requireNonNull(gossip, "gossip has not started")
        .onChange(view -> listener.accept(get()));
    enrolled.watch(() -> listener.accept(get()));
    far.onChange(() -> listener.accept(get()));
  }

  @Override
  public MembershipView get() {
    GossipLoop running = gossip;
    if (running == null) {
      return emptyView;
    }
    MembershipView gossiped = running.view();
    EnrollmentView now = enrolled.current();
    FarMembers.Fetched fetched = far.fetched();
    Latest known = latest;
    if (known != null
        && known.gossiped() == gossiped.version()
        && known.enrolled() == now.revision()
        && known.fetched() == fetched.version()) {
      return known.view();
    }
    Latest made =
        new Latest(
            gossiped.version(),
            now.revision(),
            fetched.version(),
            enrolledOnly(withFetched(gossiped, fetched), now));
    latest = made;
    return made.view();
  }

  private static MembershipView withFetched(MembershipView gossiped, FarMembers.Fetched fetched) {
    if (fetched.version() == 0) {
      return gossiped;
    }
    SortedMap<NodeId, Member> members = new TreeMap<>(fetched.members());
    members.putAll(gossiped.members());
    return new MembershipView(gossiped.self(), gossiped.version() + fetched.version(), members);
  }

  /**
   * The gossip version and the members' revision only increase, so their sum identifies the view.
   */
  static MembershipView enrolledOnly(MembershipView gossiped, EnrollmentView now) {
    SortedMap<NodeId, Member> members = new TreeMap<>();
    gossiped
        .members()
        .forEach((id, member) -> {
          if (now.isNode(id) && !member.isOutdated()) {
            Member known = labelled(member, now.labels(id));
            Roster.Entry limited = id.equals(gossiped.self()) ? null : now.limited(id);
            members.put(id, limited == null ? known : withinRights(known, limited.rights()));
          }
        });
    return new MembershipView(gossiped.self(), gossiped.version() + now.revision(), members);
  }

  private static Member withinRights(Member member, NodeRights rights) {
    NodeState state = member.state();
    List<Residency> allowed =
        state.models().stream().filter(held -> rights.allowsModel(held.model())).toList();
    return allowed.size() == state.models().size()
        ? member
        : member.withState(new NodeState(state.mesh(), state.api(), state.labels(), allowed));
  }

  private static Member labelled(Member member, SortedMap<String, String> enrollment) {
    NodeState state = member.state();
    SortedMap<String, String> labels = new TreeMap<>(state.labels());
    labels.keySet().removeAll(EnrolledMembers.LABELS);
    labels.putAll(enrollment);
    return labels.equals(state.labels()) ? member : member.withState(state.withLabels(labels));
  }
}
