// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import com.google.common.collect.Sets;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.CertifiedHosts;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Reads and writes the {@link CertifiedHosts} of one version of policy. A node's own word never
 * enters them: their hosts come from certificates that an operator has put into policy. Not
 * thread-safe.
 */
final class HostRecords {
  private final PolicySnapshot policy;
  private final ToLongFunction<List<Change>> commit;
  private final Set<String> enrolled;
  private final Map<ResourceKey, Stored> stored = new TreeMap<>();
  private final Map<ResourceKey, Change> written = new TreeMap<>();

  private record Stored(CertifiedHosts hosts, long version) {
    static final Stored ABSENT = new Stored(CertifiedHosts.NONE, Change.ABSENT);
  }

  /**
   * Reads the records.
   *
   * @param commit commits changes, and returns their version
   */
  HostRecords(PolicySnapshot policy, ToLongFunction<List<Change>> commit) {
    this.policy = policy;
    this.commit = commit;
    enrolled =
        policy.list(EnrollmentKind.NODE.text()).keySet().stream()
            .map(key -> HostNames.stableLabel(NodeId.parse(key.name())))
            .collect(Collectors.toSet());
    policy
        .list(CertifiedHosts.KIND)
        .forEach((key, record) ->
            stored.put(key, new Stored(CertifiedHosts.parse(record.body()), record.version())));
  }

  /** Returns the hosts of a node's certificate in policy, or else those that were recorded. */
  Set<String> hostsToKeep(NodeId node) {
    return policy
        .get(NodeCertificate.KIND, node.toString())
        .map(issued -> HostNames.hostsIn(NodeCertificate.parse(node, issued.body()).decode(), node))
        .orElseGet(() -> recordedHosts(node));
  }

  private Set<String> recordedHosts(NodeId node) {
    return stored.getOrDefault(CertifiedHosts.key(node), Stored.ABSENT).hosts().of(node);
  }

  /** Withdraws the recorded hosts that the new certificates of some nodes do not name. */
  void retain(Map<NodeId, Set<String>> issued) {
    Map<NodeId, Set<String>> left = new TreeMap<>();
    issued.forEach((node, hosts) -> left.put(node, Sets.intersection(recordedHosts(node), hosts)));
    var _ = write(left);
  }

  /**
   * Replaces the hosts of some nodes, with one commit for each record that changes. Returns the
   * nodes whose hosts policy now has. It lacks others if their record is full.
   */
  Set<NodeId> write(Map<NodeId, Set<String>> hosts) {
    Map<ResourceKey, Map<NodeId, Set<String>>> changed = new TreeMap<>();
    hosts.forEach((node, wanted) -> {
      if (!recordedHosts(node).equals(wanted)) {
        changed.computeIfAbsent(CertifiedHosts.key(node), key -> new TreeMap<>()).put(node, wanted);
      }
    });
    changed.forEach(this::write);
    return hosts.keySet().stream()
        .filter(node -> recordedHosts(node).equals(hosts.get(node)))
        .collect(Collectors.toSet());
  }

  private void write(ResourceKey key, Map<NodeId, Set<String>> hosts) {
    Stored before = stored.getOrDefault(key, Stored.ABSENT);
    CertifiedHosts next = before.hosts().onlyOf(enrolled);
    for (Map.Entry<NodeId, Set<String>> node : hosts.entrySet()) {
      CertifiedHosts more = next.with(node.getKey(), node.getValue());
      if (more.body().length() <= PolicyLimits.MAX_BODY_BYTES) {
        next = more;
      }
    }
    if (!next.equals(before.hosts())) {
      Change change = Change.put(key, next.body(), before.version());
      stored.put(key, new Stored(next, commit.applyAsLong(List.of(change))));
      written.put(key, change);
    }
  }

  /** Returns the last change that was committed to each record. */
  Collection<Change> written() {
    return List.copyOf(written.values());
  }
}
