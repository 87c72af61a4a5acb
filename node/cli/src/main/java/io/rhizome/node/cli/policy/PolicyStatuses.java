// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.node.mesh.members.RightsLabels;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.PolicyStatusResponse;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The policy status of every node.
 *
 * @param here the status of the node contacted first
 * @param nodes the nodes known to that node
 * @param answers the statuses by node id, without nodes that did not respond
 */
record PolicyStatuses(
    PolicyStatusResponse here,
    List<NodeInfo> nodes,
    SortedMap<String, PolicyStatusResponse> answers) {

  /** Queries the connected node, then each of its peers. */
  static PolicyStatuses ask(NodeOption node, NodeClient client) {
    return ask(node, client, nodes -> nodes);
  }

  /**
   * Queries the connected node, the voters, and those of the other nodes that {@code chosen}
   * returns.
   */
  static PolicyStatuses ask(
      NodeOption node, NodeClient client, UnaryOperator<List<NodeInfo>> chosen) {
    PolicyStatusResponse here = status(client);
    List<NodeInfo> nodes = client.nodes();
    Set<NodeInfo> asked = new HashSet<>(chosen.apply(nodes));
    SortedMap<String, PolicyStatusResponse> answers = new TreeMap<>();
    nodes.stream().filter(NodeInfo::getSelf).forEach(self -> answers.put(self.getNodeId(), here));
    List<NodeInfo> peers =
        nodes.stream()
            .filter(info -> !info.getSelf())
            .filter(info -> asked.contains(info) || here.getVotersList().contains(info.getNodeId()))
            .toList();
    for (NodeAnswer<PolicyStatusResponse> answer :
        NodeAnswer.askEach(node, peers, (peer, info) -> status(peer))) {
      PolicyStatusResponse status = answer.value();
      if (status != null) {
        answers.put(answer.node().getNodeId(), status);
      }
    }
    return new PolicyStatuses(withLeader(here, answers.values()), nodes, answers);
  }

  /** Adds the leader and term that the voters report, because a follower knows neither. */
  static PolicyStatusResponse withLeader(
      PolicyStatusResponse here, Collection<PolicyStatusResponse> answers) {
    return answers.stream()
        .filter(other ->
            here.getLeader().isEmpty()
                && other.getEpoch() == here.getEpoch()
                && other.getRole().equals("LEADER"))
        .max(Comparator.comparingLong(PolicyStatusResponse::getTerm))
        .map(leader ->
            here.toBuilder().setLeader(leader.getLeader()).setTerm(leader.getTerm()).build())
        .orElse(here);
  }

  static PolicyStatusResponse status(NodeClient client) {
    return client.policyStatus().policyStatus(PolicyStatusRequest.getDefaultInstance());
  }

  /** Returns the highest policy version reported. */
  long newest() {
    return answers.values().stream().mapToLong(PolicyStatusResponse::getVersion).max().orElse(0);
  }

  /** Returns the highest epoch reported. */
  long epoch() {
    return answers.values().stream().mapToLong(PolicyStatusResponse::getEpoch).max().orElse(0);
  }

  /** Returns a node's name, or its short id if the name is unknown. */
  String name(String nodeId) {
    return nodes.stream()
        .filter(info -> info.getNodeId().equals(nodeId))
        .map(NodeChoice::name)
        .findFirst()
        .orElse(here.getRevokedVotersOrDefault(nodeId, NodeChoice.shortId(nodeId)));
  }

  /** Returns the warnings about the places of the votes. */
  List<String> warnings() {
    return Stream.of(siteRisk(), meteredVotes()).flatMap(Optional::stream).toList();
  }

  /** Returns the cost and a remedy if the link between two voters is priced, capped or thin. */
  Optional<String> meteredVotes() {
    for (String voter : here.getVotersList()) {
      PolicyStatusResponse status = answers.get(voter);
      if (status != null && status.getMeteredVotersCount() > 0) {
        return Optional.of(
            ("voters %s and %s are across a priced, capped or thin link, on which votes use several GB a month;"
                    + " they move within minutes if one side has a node for each vote, so add nodes there or apply a Mesh with fewer voters")
                .formatted(name(voter), name(status.getMeteredVoters(0))));
      }
    }
    return Optional.empty();
  }

  /** Returns a warning and remedy if the mesh has several sites, and writes depend on one. */
  Optional<String> siteRisk() {
    List<String> voters = here.getVotersList();
    SortedMap<String, Integer> votes = new TreeMap<>();
    // Votes do not cross a metered link, so a fleet's ships are no remedy. Some are always silent.
    boolean anyMetered = answers.values().stream().anyMatch(PolicyStatuses::isFarFromAllVoters);
    for (NodeInfo info : nodes) {
      boolean voting = voters.contains(info.getNodeId());
      PolicyStatusResponse status = answers.get(info.getNodeId());
      boolean metered = status == null ? anyMetered : isFarFromAllVoters(status);
      if (voting || (NodeChoice.isUp(info) && !metered)) {
        votes.merge(info.getLabelsOrDefault("site", ""), voting ? 1 : 0, Integer::sum);
      }
    }
    if (votes.size() < 2 || voters.isEmpty()) {
      return Optional.empty();
    }
    return votes.entrySet().stream()
        .filter(site -> voters.size() - site.getValue() <= voters.size() / 2)
        .findFirst()
        .map(site ->
            "policy cannot change if %s is lost: it holds %d of %d votes; %s"
                .formatted(
                    site.getKey().isEmpty() ? "the site without a name" : "site " + site.getKey(),
                    site.getValue(),
                    voters.size(),
                    remedy(votes.size(), voters.size())));
  }

  private static boolean isFarFromAllVoters(PolicyStatusResponse status) {
    return status.getVotersCount() > 0 && status.getMeteredVotersCount() == status.getVotersCount();
  }

  private static String remedy(int sites, int voters) {
    if (sites < 3) {
      return "add a node at a third site";
    }
    return voters < 3
        ? "apply a Mesh with voters: 3"
        : "votes spread within minutes to three sites that have a node outside a NAT, and no priced,"
            + " capped or thin link between them; if there are fewer, add such a node";
  }

  /** Returns a diagnosis and remedy if no majority of the voters responded. */
  Optional<String> quorumProblem() {
    List<String> voters = here.getVotersList();
    List<String> missing = voters.stream().filter(id -> !answers.containsKey(id)).toList();
    if (voters.isEmpty() && !haveVotersLostLogs()) {
      return Optional.of("this node knows no voter yet");
    }
    if (haveVotersLostLogs()) {
      String restored = voterInReach().orElseThrow();
      return Optional.of(
          "no quorum: the voters in reach have no log, as after a restore from a backup; %sthis takes the newest policy in reach: rhizome policy recover --from %s"
              .formatted(
                  missing.isEmpty() ? "" : "start the others, or if they are lost, ",
                  name(restored)));
    }
    if (voters.size() - missing.size() > voters.size() / 2) {
      return Optional.empty();
    }
    // Among nodes with the newest version, prefer a voter: its log may hold entries beyond its
    // commit index.
    String from =
        answers.entrySet().stream()
            .max(
                Comparator.comparingLong((Map.Entry<String, PolicyStatusResponse> entry) ->
                        entry.getValue().getVersion())
                    .thenComparing(entry -> voters.contains(entry.getKey()))
                    .thenComparing(entry -> mayVote(entry.getKey())))
            .map(entry -> name(entry.getKey()))
            .orElse("NODE");
    return Optional.of(
        "no quorum: %d of %d voters unreachable: %s; %s: rhizome policy recover --from %s"
            .formatted(
                missing.size(),
                voters.size(),
                missing.stream()
                    .map(id -> name(id) + (here.containsRevokedVoters(id) ? " (revoked)" : ""))
                    .collect(Collectors.joining(", ")),
                adviseReturn(missing),
                from));
  }

  /** Returns whether voters answer, and no node votes. */
  boolean haveVotersLostLogs() {
    return here.getVersion() > 0
        && voterInReach().isPresent()
        && answers.values().stream().allMatch(status -> status.getRole().equals("FOLLOWER"));
  }

  private Optional<String> voterInReach() {
    return (here.getVotersCount() == 0
            ? Stream.of(here.getEpochNode())
            : here.getVotersList().stream())
        .filter(id -> answers.containsKey(id))
        .findFirst();
  }

  private String adviseReturn(List<String> missing) {
    int voters = here.getVotersCount();
    if (voters - here.getRevokedVotersCount() <= voters / 2) {
      return "a revoked voter cannot return, so run";
    }
    List<String> enrolled =
        missing.stream().filter(id -> !here.containsRevokedVoters(id)).map(this::name).toList();
    String which = missing.size() == 1 ? "it" : "one";
    return "bring %s back, or if that is lost for good"
        .formatted(enrolled.size() < missing.size() ? String.join(" or ", enrolled) : which);
  }

  private boolean mayVote(String id) {
    return nodes.stream()
        .anyMatch(
            node -> node.getNodeId().equals(id) && RightsLabels.read(node).vote() == Vote.YES);
  }
}
