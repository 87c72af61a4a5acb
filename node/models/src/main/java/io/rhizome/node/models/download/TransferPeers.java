// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.swarm.SwarmPeer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Combines membership and policy into what transfers know of peers. Thread-safe. */
public final class TransferPeers {
  private final Supplier<MembershipView> membership;
  private final FarMembers far;
  private volatile TransferRules rules = TransferRules.NONE;

  private volatile BiFunction<NodeId, String, List<NodeId>> relays = (peer, model) -> List.of();

  public TransferPeers(Supplier<MembershipView> membership, FarMembers far) {
    this.membership = membership;
    this.far = far;
  }

  /** Sets the source of the relays between this node and a peer, for the files of a model. */
  public void setRelayPaths(BiFunction<NodeId, String, List<NodeId>> relays) {
    this.relays = relays;
  }

  public void setRules(TransferRules rules) {
    this.rules = rules;
  }

  public FarMembers far() {
    return far;
  }

  public NodeId self() {
    return membership.get().self();
  }

  /** The site of a node; empty if it has none, or is unknown. */
  public String siteOf(NodeId node) {
    return member(node).map(TransferPeers::site).orElse("");
  }

  /** The other usable members. */
  List<Member> usable() {
    MembershipView view = membership.get();
    return view.members().values().stream()
        .filter(member -> member.status().usable() && !member.id().equals(view.self()))
        .toList();
  }

  /** The usable peers that advertise a manifest: this site's first, then by price and distance. */
  List<NodeId> holders(Digest manifest) {
    return usable().stream()
        .filter(peer -> advertises(peer, manifest))
        .sorted(nearestFirst())
        .map(Member::id)
        .toList();
  }

  /** Orders peers as sources: this site's first, then by price and distance. */
  public Comparator<Member> nearestFirst() {
    String here = siteOf(self());
    return Comparator.comparing((Member peer) -> !site(peer).equals(here))
        .thenComparingDouble(peer -> price(here, peer, 1))
        .thenComparingLong(TransferPeers::distance);
  }

  /** Returns whether the cap of the link to a peer allows so many bytes. */
  public boolean isWithinCap(Member peer, long bytes) {
    return price(siteOf(self()), peer, bytes) < Double.MAX_VALUE;
  }

  /** Returns a manifest, unless each of its holders is behind a link whose cap is too small. */
  public SignedManifest requireHolderWithinCap(SignedManifest manifest) throws ModelException {
    return requireHolderWithinCap(
        manifest, manifest.manifest().files().stream().mapToLong(Manifest.File::bytes).sum());
  }

  /** Like {@link #requireHolderWithinCap(SignedManifest)}, if only so many bytes are missing. */
  public SignedManifest requireHolderWithinCap(SignedManifest manifest, long bytes)
      throws ModelException {
    if (usable().stream()
        .filter(peer -> advertises(peer, manifest.id()))
        .noneMatch(peer -> isWithinCap(peer, bytes))) {
      throw new ModelException(
          ModelException.Code.FORBIDDEN,
          "no holder of %s is behind a link whose cap allows %d bytes".formatted(manifest, bytes));
    }
    return manifest;
  }

  /**
   * The holders of a file and the other nodes of this site, nearest first, each after its relays.
   */
  List<SwarmPeer> firstContacts(SignedManifest manifest, Manifest.File file) {
    String here = siteOf(self());
    return usable().stream()
        .filter(
            peer -> advertises(peer, manifest.id()) || (!here.isEmpty() && site(peer).equals(here)))
        .sorted(Comparator.comparingLong(TransferPeers::distance))
        .flatMap(peer ->
            Stream.concat(
                relays.apply(peer.id(), manifest.manifest().name()).stream(), Stream.of(peer.id())))
        .distinct()
        .flatMap(node -> describe(node, manifest, file).stream())
        .toList();
  }

  /** True if a node may get all models that are stored here or advertised in this site. */
  boolean mayGetAll(NodeId node, List<SignedManifest> stored) {
    String here = siteOf(self());
    Member peer = member(node).orElse(null);
    return Stream.concat(
            stored.stream().map(model -> model.manifest().name()),
            membership.get().members().values().stream()
                .filter(member -> !here.isEmpty() && site(member).equals(here))
                .flatMap(member -> member.state().models().stream())
                .map(held -> held.model()))
        .distinct()
        .allMatch(model -> rules.denialReason(peer, model).isEmpty());
  }

  /** Describes a usable peer that holds a model, or may hold it. */
  Optional<SwarmPeer> describe(NodeId node, SignedManifest manifest, Manifest.File file) {
    return member(node)
        .filter(peer -> peer.status().usable() && !node.equals(self()))
        .flatMap(peer -> describe(siteOf(self()), peer, manifest, file));
  }

  private Optional<SwarmPeer> describe(
      String here, Member peer, SignedManifest manifest, Manifest.File file) {
    boolean holder = advertises(peer, manifest.id());
    return holder || rules.denialReason(peer, manifest.manifest().name()).isEmpty()
        ? Optional.of(describe(here, peer, manifest.manifest().name(), file.bytes(), holder))
        : Optional.empty();
  }

  /** Describes a peer that has a model of so many bytes in an engine. */
  public SwarmPeer describeHolder(Member peer, String model, long bytes) {
    return describe(siteOf(self()), peer, model, bytes, true);
  }

  private SwarmPeer describe(String here, Member peer, String model, long bytes, boolean holder) {
    return new SwarmPeer(
        peer.id(), site(peer), price(here, peer, bytes), holder, relays.apply(peer.id(), model));
  }

  /** The other usable nodes of this site. */
  public List<NodeId> siteMates() {
    String here = siteOf(self());
    return usable().stream()
        .filter(peer -> !here.isEmpty() && site(peer).equals(here))
        .map(Member::id)
        .toList();
  }

  /**
   * The reason why a node must not get the files of a model.
   *
   * @throws ModelException {@code UNAVAILABLE} if that depends on its place, of which gossip has
   *     not told yet
   */
  public Optional<String> denialReason(NodeId node, String model) throws ModelException {
    Optional<Member> peer = member(node);
    Optional<String> denialReason = rules.denialReason(peer.orElse(null), model);
    if (peer.isEmpty() && denialReason.isPresent()) {
      var _ = far.findNode(node);
      throw new ModelException(
          ModelException.Code.UNAVAILABLE, "node " + node.shortName() + " is not known here yet");
    }
    return denialReason;
  }

  private Optional<Member> member(NodeId node) {
    return Optional.ofNullable(membership.get().members().get(node));
  }

  private double price(String here, Member peer, long bytes) {
    return site(peer).equals(here) ? 0 : rules.price(site(peer), bytes);
  }

  private static boolean advertises(Member peer, Digest manifest) {
    String id = manifest.toString();
    return peer.state().models().stream().anyMatch(held -> held.manifest().equals(id))
        || ReleaseHolders.holds(peer, manifest);
  }

  private static String site(Member member) {
    return member.state().labels().getOrDefault("site", "");
  }

  private static long distance(Member peer) {
    return peer.rttNanos() < 0 ? Long.MAX_VALUE : peer.rttNanos();
  }
}
