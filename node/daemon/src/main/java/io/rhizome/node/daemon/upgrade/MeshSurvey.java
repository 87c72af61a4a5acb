// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.members.Sighting;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.download.ReleaseHolders;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.scheduler.upgrade.Stage;
import io.rhizome.scheduler.upgrade.UpgradeHost;
import io.rhizome.scheduler.upgrade.UpgradeProgress;
import io.rhizome.store.Digest;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads what an upgrade needs to know of the mesh from gossip and policy. Does not block. */
public final class MeshSurvey {
  private static final long CURRENT_POLICY_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int MAX_WITNESSES = 5;

  private final NodeId self;
  private final NodeAdvertisement advertisement;
  private final Membership membership;
  private final KnownMembers members;
  private final LinkProfiles links;
  private final PolicyStore policy;
  private final RequestCounters counters;
  private final Models models;
  private final NodeRuntime runtime;

  public MeshSurvey(
      NodeId self,
      NodeAdvertisement advertisement,
      Membership membership,
      KnownMembers members,
      LinkProfiles links,
      PolicyStore policy,
      RequestCounters counters,
      Models models,
      NodeRuntime runtime) {
    this.self = self;
    this.advertisement = advertisement;
    this.membership = membership;
    this.members = members;
    this.links = links;
    this.policy = policy;
    this.counters = counters;
    this.models = models;
    this.runtime = runtime;
  }

  /**
   * True if this node is in touch with a majority of the voters. On a metered link it stays true
   * until the next of the rare heartbeats is missing.
   */
  boolean hasCurrentPolicy() {
    return policy.status().overdueNanos() < CURRENT_POLICY_NANOS;
  }

  List<NodeId> voters() {
    return policy.status().voters();
  }

  boolean isVoter() {
    return voters().contains(self);
  }

  SortedMap<String, RequestFailures.Count> ownRequests() {
    return RequestFailures.count(counters, models.resident());
  }

  /** True if the mesh may have a node at such a site. A leaf does not know the other leaves. */
  boolean mayHaveNodeAt(Predicate<String> site) {
    return members.far().mayExist() || members.all().stream().map(KnownMember::site).anyMatch(site);
  }

  String ownSite() {
    return links.traffic().site();
  }

  /** The progress that other members advertise, also those that have just left. */
  UpgradeProgress heardProgress(String attempt) {
    return labels(attempt)
        .map(UpgradeLabel::progress)
        .reduce(UpgradeProgress.NONE, UpgradeProgress::merge);
  }

  /** True if a member in view switches, or has just left to do so. */
  boolean seesSwitch(String attempt) {
    return labels(attempt).anyMatch(label -> label.stage() == Stage.SWITCHING);
  }

  private Stream<UpgradeLabel> labels(String attempt) {
    return membership.get().members().values().stream()
        .map(member -> UpgradeLabel.read(member.state().labels().get(UpgradeLabel.NAME), attempt));
  }

  /** A node, with the words for its stage. */
  record Described(UpgradeHost host, String detail) {}

  List<UpgradeHost> hosts(String attempt) {
    return describe(attempt).stream().map(Described::host).toList();
  }

  /** All nodes that this one knows of, present or absent. */
  List<Described> describe(String attempt) {
    List<NodeId> voters = voters();
    List<Member> present = present();
    Map<NodeId, SortedSet<String>> duties = relayDuties(present);
    SortedMap<NodeId, Sighting> seen = members.sightings().current();
    SortedMap<NodeId, Described> hosts = new TreeMap<>();
    Consumer<KnownMember> add =
        member -> {
          UpgradeLabel label = UpgradeLabel.read(member.labels().get(UpgradeLabel.NAME), attempt);
          SortedSet<String> own = duties.computeIfAbsent(member.id(), id -> new TreeSet<>());
          Sighting last = seen.get(member.id());
          addModelDuties(member.models(), own);
          addModelDuties(last == null ? List.of() : last.modelsAway(), own);
          hosts.put(
              member.id(),
              new Described(
                  new UpgradeHost(
                      member.id(),
                      member.name(),
                      member.site(),
                      member.present(),
                      voters.contains(member.id()),
                      label.stage(),
                      own),
                  label.cause().text));
        };
    for (Member member : present) {
      SortedMap<String, String> labels = new TreeMap<>(member.state().labels());
      if (member.id().equals(self)) {
        // Gossip's view follows this node's own changes a moment later.
        labels.compute(UpgradeLabel.NAME, (name, old) -> advertisement.state().labels().get(name));
      }
      add.accept(new KnownMember(member.id(), true, 0, labels, member.state().models()));
    }
    members.all().stream().filter(member -> !hosts.containsKey(member.id())).forEach(add);
    return List.copyOf(hosts.values());
  }

  private static void addModelDuties(List<Residency> models, SortedSet<String> duties) {
    for (Residency held : models) {
      String model = "version " + held.version() + " of " + held.model();
      duties.add("holds " + model);
      if (held.state().isServed()) {
        duties.add("serves " + model);
      }
    }
  }

  private static Map<NodeId, SortedSet<String>> relayDuties(List<Member> members) {
    Map<NodeId, SortedSet<String>> duties = new TreeMap<>();
    for (Member member : members) {
      List<NodeId> relays = member.relaying().relays();
      String duty =
          relays.stream()
              .sorted()
              .map(NodeId::shortName)
              .collect(Collectors.joining(", ", "relays for the nodes that use ", ""));
      relays.forEach(relay -> duties.computeIfAbsent(relay, id -> new TreeSet<>()).add(duty));
    }
    return duties;
  }

  /** At a leaf, brings into view the far nodes that share this node's models, and these nodes. */
  CompletableFuture<Void> findFarNodes(Collection<NodeId> nodes) {
    FarMembers far = members.far();
    Stream<CompletableFuture<Void>> holders =
        ownModels().map(held -> far.findModel(held.model(), held.version(), this::isOther, false));
    return CompletableFuture.allOf(
        Stream.concat(holders, nodes.stream().map(far::findNode))
            .toArray(CompletableFuture<?>[]::new));
  }

  /** A model of this node whose other holders {@link #findFarNodes} could not look up. */
  Optional<Residency> modelWithUnknownHolders() {
    FarMembers far = members.far();
    return ownModels()
        .filter(held -> far.mayHaveUnknownHolders(held.model(), held.version(), this::isOther))
        .findFirst();
  }

  private Stream<Residency> ownModels() {
    return membership.get().member(self).stream().flatMap(own -> own.state().models().stream());
  }

  private boolean isOther(Member member) {
    return !member.id().equals(self);
  }

  /** A random voter, if possible a present one; empty if this node knows of none. */
  Optional<NodeId> anyVoter() {
    List<NodeId> voters = voters();
    List<NodeId> near = present().stream().map(Member::id).filter(voters::contains).toList();
    List<NodeId> choice = near.isEmpty() ? voters : near;
    return choice.isEmpty()
        ? Optional.empty()
        : Optional.of(choice.get(runtime.random().nextInt(choice.size())));
  }

  /** The peers that the node must find again: the other voters in reach, or else any peers. */
  List<Member> witnesses() {
    List<NodeId> voters = voters();
    List<Member> peers = present().stream().filter(member -> !member.id().equals(self)).toList();
    List<Member> voting = peers.stream().filter(member -> voters.contains(member.id())).toList();
    return (voting.isEmpty() ? peers : voting)
        .stream()
            .sorted(Comparator.comparing(member -> !canDial(member)))
            .limit(MAX_WITNESSES)
            .toList();
  }

  boolean canDial(Member peer) {
    return !peer.relaying().dialsOutOnly()
        || peer.state().labels().getOrDefault("site", "").equals(ownSite());
  }

  /** True if only nodes at leaves have a release, where other leaves do not find it. */
  boolean isOnlyAtLeaves(Digest release) {
    List<Member> holders =
        present().stream().filter(member -> ReleaseHolders.holds(member, release)).toList();
    return !holders.isEmpty()
        && holders.stream()
            .allMatch(member -> links.prices().isLeaf(links.traffic().siteOf(member.id())));
  }

  private List<Member> present() {
    return membership.get().members().values().stream()
        .filter(member -> member.status().usable())
        .toList();
  }
}
