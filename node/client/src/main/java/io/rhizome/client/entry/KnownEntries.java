// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.netty.util.NetUtil;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.v1.EntryList;
import io.rhizome.v1.EntryNode;
import io.rhizome.v1.ListEntriesRequest;
import io.rhizome.v1.ListEntriesResponse;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entries that a client has learned. A node that is missing from a list is kept until the mesh
 * says that it was removed, because the listing node may be cut off from it. Not thread-safe.
 */
final class KnownEntries {
  /** One list of 16 nodes, and some of earlier lists. */
  static final int MAX_ENTRIES = 24;

  /** The further addresses of one node that are tried. Each costs a handshake in a survey. */
  private static final int MAX_OTHER_ADDRESSES = 5;

  /** Stands in the saved text, as a comment, once the mesh has removed the given node. */
  private static final String SEED_REMOVED = "# The given node was removed.\n";

  private final Entry seed;

  /** The id that the given address pins; null if it pins none. */
  private final @Nullable NodeId seedId;

  private boolean seedRemoved;

  /** The unverified addresses at which known nodes were announced, one for each. Not saved. */
  private final Map<NodeId, Entry> announced = new LinkedHashMap<>();

  private final Map<Entry, String> sites = new HashMap<>();
  private EntryList known = EntryList.getDefaultInstance();
  private Set<ByteString> listed = Set.of();
  private long digest;
  private boolean doubted;

  KnownEntries(NodeAddress seed) {
    this.seed = new Entry(seed.endpoint(), null);
    this.seedId = seed.key();
  }

  /** Returns the address that the user gave, and then the learned entries. */
  List<Entry> entries() {
    List<Entry> learned = learned();
    Stream<Entry> others =
        Stream.concat(learned.stream(), announced.values().stream()).filter(each -> !isSeed(each));
    return Stream.concat(seedRemoved && !learned.isEmpty() ? Stream.of() : Stream.of(seed), others)
        .distinct()
        .toList();
  }

  private List<Entry> learned() {
    return known.getNodesList().stream().flatMap(this::entries).toList();
  }

  /** Another node may have taken the address of a pinned one, and is then an entry of its own. */
  private boolean isSeed(Entry entry) {
    return entry.endpoint().equals(seed.endpoint())
        && (seedId == null || Objects.equals(seedId, entry.id()));
  }

  /** Returns whether two entries are addresses of one node, as far as that is known. */
  boolean isSameNode(Entry one, Entry other) {
    return one.equals(other)
        || nodeOf(one).filter(id -> nodeOf(other).equals(Optional.of(id))).isPresent();
  }

  private Optional<NodeId> nodeOf(Entry entry) {
    return Optional.ofNullable(entry.id())
        .or(() -> Optional.ofNullable(seedId))
        .or(() -> learned().stream().filter(this::isSeed).findFirst().map(Entry::id));
  }

  /** Returns whether a start can do without the given address. */
  boolean areRemembered() {
    return entries().size() > 1 || (seedId != null && known.getNodesCount() > 0);
  }

  /** Adds a host at which a known node may be now, and returns whether the entries have changed. */
  boolean onAnnounced(NodeId node, String host) {
    List<Entry> before = entries();
    learned().stream()
        .filter(entry -> Objects.equals(node, entry.id()))
        .map(entry -> new Entry(new Endpoint(host, entry.endpoint().port()), node))
        .forEach(moved -> announced.put(node, moved));
    return !entries().equals(before);
  }

  /** Returns whether the given address is one that its node advertises, and so is no tunnel. */
  boolean isSeedAdvertised() {
    return learned().stream()
        .map(Entry::endpoint)
        .anyMatch(endpoint ->
            endpoint.port() == seed.endpoint().port()
                && isLoopback(endpoint) == isLoopback(seed.endpoint()));
  }

  String site(Entry entry) {
    return sites.getOrDefault(entry, "");
  }

  List<String> unrepeatableModels() {
    return known.getUnrepeatableModelsList();
  }

  ListEntriesRequest listRequest() {
    return ListEntriesRequest.newBuilder()
        .setWantsList(true)
        .setKnownDigest(digest)
        .addAllUnlistedIds(
            known.getNodesList().stream()
                .map(EntryNode::getId)
                .filter(id -> !listed.contains(id))
                .toList())
        .build();
  }

  /** Takes in a node's answer, and returns whether the entries have changed. */
  boolean learn(Entry from, ListEntriesResponse answer) {
    sites.put(from, answer.getSite());
    if (!answer.hasList() && answer.getRemovedIdsCount() == 0) {
      return false;
    }
    if (seedId != null) {
      ByteString id = ByteString.copyFrom(seedId.bytes());
      seedRemoved =
          (seedRemoved || answer.getRemovedIdsList().contains(id))
              && answer.getList().getNodesList().stream()
                  .noneMatch(node -> node.getId().equals(id));
    }
    EntryList before = known;
    EntryList list = known;
    if (answer.hasList()) {
      before = doubted ? EntryList.getDefaultInstance() : known;
      doubted = false;
      list = answer.getList();
      digest = answer.getDigest();
      listed = list.getNodesList().stream().map(EntryNode::getId).collect(Collectors.toSet());
    }
    keep(
        list,
        Stream.concat(list.getNodesList().stream(), before.getNodesList().stream())
            .filter(node -> !answer.getRemovedIdsList().contains(node.getId())));
    return !known.equals(before);
  }

  private void keep(EntryList list, Stream<EntryNode> newestFirst) {
    Map<ByteString, EntryNode> byId = new LinkedHashMap<>();
    newestFirst
        .filter(node -> entries(node).findAny().isPresent())
        .forEach(node -> byId.putIfAbsent(node.getId(), node));
    known =
        list.toBuilder()
            .clearNodes()
            .addAllNodes(byId.values().stream().limit(MAX_ENTRIES).toList())
            .build();
    announced
        .keySet()
        .removeIf(id -> learned().stream().noneMatch(each -> Objects.equals(id, each.id())));
    for (EntryNode node : known.getNodesList()) {
      entries(node)
          .map(entry -> isSeed(entry) ? seed : entry)
          .forEach(entry -> sites.putIfAbsent(entry, node.getSite()));
    }
    sites.keySet().retainAll(entries());
  }

  /** Returns the text that {@link #restore} reads. */
  String toText() {
    return (seedRemoved ? SEED_REMOVED : "") + TextFormat.printer().printToString(known);
  }

  void restore(String text) throws TextFormat.ParseException {
    EntryList.Builder saved = EntryList.newBuilder();
    TextFormat.Parser.newBuilder().setAllowUnknownFields(true).build().merge(text, saved);
    seedRemoved = text.contains(SEED_REMOVED);
    keep(saved.build(), saved.getNodesList().stream());
  }

  /** Marks the entries as possibly those of another mesh. The next list replaces them. */
  void doubt() {
    doubted = true;
  }

  boolean areDoubted() {
    return doubted;
  }

  /** Returns an entry for each address of a node. They are raced like those of different nodes. */
  private Stream<Entry> entries(EntryNode node) {
    return Stream.concat(
            Stream.of(node.getAddress()),
            node.getOtherAddressesList().stream().limit(MAX_OTHER_ADDRESSES))
        .flatMap(address -> entry(node, address).stream());
  }

  /** Leaves out malformed entries, and addresses that would lead to this machine or its link. */
  private Optional<Entry> entry(EntryNode node, String address) {
    try {
      Endpoint endpoint = Endpoint.parse(address);
      InetAddress literal = NetUtil.createInetAddressFromIpAddressString(endpoint.host());
      boolean special =
          literal != null
              && (literal.isAnyLocalAddress()
                  || literal.isLinkLocalAddress()
                  || literal.isMulticastAddress());
      return special || (isLoopback(endpoint) && !isLoopback(seed.endpoint()))
          ? Optional.empty()
          : Optional.of(new Entry(endpoint, NodeId.of(node.getId().toByteArray())));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  static boolean isLoopback(Endpoint endpoint) {
    return NodeAddress.isLoopback(endpoint.host());
  }
}
