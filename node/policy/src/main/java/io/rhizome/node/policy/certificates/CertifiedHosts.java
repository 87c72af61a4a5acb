// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.certificates;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.CanonicalJson;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A record of the hosts that certificates name and their nodes do not advertise. Policy keeps it in
 * place of the certificates, so that a renewal names the same hosts. Nodes whose ids begin with the
 * same character share a record, because policy has no room for a second resource of each node.
 * Immutable.
 *
 * @param nodes the hosts, by the {@linkplain HostNames#stableLabel stable label} of their node
 */
public record CertifiedHosts(SortedMap<String, Set<String>> nodes) {
  /** The kind of the records in policy. */
  public static final String KIND = "CertifiedHosts";

  public static final CertifiedHosts NONE = new CertifiedHosts(new TreeMap<>());

  public CertifiedHosts {
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
  }

  /** Returns the name of the record that has a node's hosts. */
  public static ResourceKey key(NodeId node) {
    return new ResourceKey(KIND, node.toString().substring(0, 1));
  }

  /** Reads what {@link #body} wrote. */
  public static CertifiedHosts parse(String body) {
    SortedMap<String, Set<String>> nodes = new TreeMap<>();
    CanonicalJson.read(body)
        .path("nodes")
        .forEachEntry((node, hosts) ->
            nodes.put(node, new TreeSet<>(hosts.valueStream().map(JsonNode::asText).toList())));
    return new CertifiedHosts(nodes);
  }

  /** Returns the resource's body, as canonical JSON. */
  public String body() {
    ObjectNode body = JsonNodeFactory.instance.objectNode();
    ObjectNode byNode = body.putObject("nodes");
    nodes.forEach((node, hosts) -> hosts.forEach(byNode.putArray(node)::add));
    return body.toString();
  }

  /** Returns the hosts of a node; empty if none are recorded. */
  public Set<String> of(NodeId node) {
    return Collections.unmodifiableSet(nodes.getOrDefault(HostNames.stableLabel(node), Set.of()));
  }

  /** Returns a copy in which a node has these hosts. */
  public CertifiedHosts with(NodeId node, Set<String> hosts) {
    SortedMap<String, Set<String>> changed = new TreeMap<>(nodes);
    changed.compute(
        HostNames.stableLabel(node), (label, old) -> hosts.isEmpty() ? null : new TreeSet<>(hosts));
    return new CertifiedHosts(changed);
  }

  /** Returns a copy with only the nodes that have these stable labels. */
  public CertifiedHosts onlyOf(Set<String> labels) {
    SortedMap<String, Set<String>> kept = new TreeMap<>(nodes);
    kept.keySet().retainAll(labels);
    return new CertifiedHosts(kept);
  }
}
