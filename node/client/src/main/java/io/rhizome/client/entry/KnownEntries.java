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
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The entries that a client has learned. A node that is missing from a list is kept until the mesh
 * says that it was removed, because the listing node may be cut off from it. Not thread-safe.
 */
final class KnownEntries {
  /** One list of 16 nodes, and some of earlier lists. */
  static final int MAX_ENTRIES = 24;

  private final Entry seed;
  private final Map<Entry, String> sites = new HashMap<>();
  private EntryList known = EntryList.getDefaultInstance();
  private Set<ByteString> listed = Set.of();
  private long digest;
  private boolean doubted;

  KnownEntries(NodeAddress seed) {
    this.seed = new Entry(seed.endpoint(), null);
  }

  /** Returns the address that the user gave, and then the learned entries. */
  List<Entry> entries() {
    return Stream.concat(
            Stream.of(seed),
            known.getNodesList().stream()
                .flatMap(node -> entry(node).stream())
                .filter(entry -> !entry.endpoint().equals(seed.endpoint())))
        .toList();
  }

  /** Returns whether the given address is one that its node advertises, and so is no tunnel. */
  boolean isSeedAdvertised() {
    return known.getNodesList().stream()
        .flatMap(node -> entry(node).stream())
        .map(Entry::endpoint)
        .anyMatch(
            endpoint ->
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
        .filter(node -> entry(node).isPresent())
        .forEach(node -> byId.putIfAbsent(node.getId(), node));
    known =
        list.toBuilder()
            .clearNodes()
            .addAllNodes(byId.values().stream().limit(MAX_ENTRIES).toList())
            .build();
    for (EntryNode node : known.getNodesList()) {
      entry(node)
          .map(entry -> entry.endpoint().equals(seed.endpoint()) ? seed : entry)
          .ifPresent(entry -> sites.putIfAbsent(entry, node.getSite()));
    }
    sites.keySet().retainAll(entries());
  }

  /** Returns the text that {@link #restore} reads. */
  String toText() {
    return TextFormat.printer().printToString(known);
  }

  void restore(String text) throws TextFormat.ParseException {
    EntryList.Builder saved = EntryList.newBuilder();
    TextFormat.Parser.newBuilder().setAllowUnknownFields(true).build().merge(text, saved);
    keep(saved.build(), saved.getNodesList().stream());
  }

  /** Marks the entries as possibly those of another mesh. The next list replaces them. */
  void doubt() {
    doubted = true;
  }

  boolean areDoubted() {
    return doubted;
  }

  /** Leaves out malformed entries, and addresses that would lead to this machine or its link. */
  private Optional<Entry> entry(EntryNode node) {
    try {
      Endpoint endpoint = Endpoint.parse(node.getAddress());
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
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(endpoint.host());
    return literal == null ? endpoint.host().equals("localhost") : literal.isLoopbackAddress();
  }
}
