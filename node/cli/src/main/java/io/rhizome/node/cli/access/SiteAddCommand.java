// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.certificates.CertifyCommand;
import io.rhizome.node.cli.options.Expiry;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.core.identity.enrollment.EnrollmentKind;
import io.rhizome.node.core.identity.enrollment.EntryBody;
import io.rhizome.node.core.identity.enrollment.TokenBody;
import io.rhizome.node.core.resources.CanonicalJson;
import io.rhizome.node.core.resources.Kind;
import io.rhizome.node.core.resources.SitePatterns;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.NodeQuery;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome site add}: takes a new site from its token to its certificates. */
@Command(
    name = "add",
    description = {
      "Print a token for the machines of a new site, wait until they have joined, and certify them.",
      "Stop it at any time: the token stays valid, and the same command goes on from there."
    })
final class SiteAddCommand implements Callable<Integer> {
  private static final Duration POLL_PERIOD = Duration.ofSeconds(3);

  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin PolicyOption policy = new PolicyOption();
  @Mixin RightsOptions limits = new RightsOptions();

  @Parameters(paramLabel = "SITE", description = "The site's name, such as ship-7.")
  String site = "";

  @Option(
      names = "--nodes",
      defaultValue = "1",
      paramLabel = "N",
      description = "The number of the site's machines (default: ${DEFAULT-VALUE}).")
  int nodes;

  @Option(
      names = "--expires",
      defaultValue = "7d",
      paramLabel = "DURATION",
      description = "The token's lifetime (default: ${DEFAULT-VALUE}).")
  String expires = "7d";

  @Option(names = "--no-wait", description = "Certify the nodes that are up, and end.")
  boolean noWait;

  private boolean nodeIsSilent;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (nodes < 1 || site.contains(",")) {
      throw new ConfigException(
          "give one site and --nodes from 1, not '%s' and %d".formatted(site, nodes));
    }
    PrintWriter err = spec.commandLine().getErr();
    Instant until = offerToken(err);
    if (!Files.exists(policy.node.operator.file().resolveSibling(MeshAuthority.KEY_FILE))) {
      err.println(
          "no ca.key lies beside the operator key, so run this again where it does to certify the nodes");
      return 0;
    }
    Set<String> certified = new HashSet<>();
    while (tryToCertify(certified, err) < nodes) {
      if (noWait) {
        err.println(
            "%d of %d nodes are certified; run this again when the others are up"
                .formatted(certified.size(), nodes));
        return 0;
      }
      if (Instant.now().isAfter(until)) {
        throw new ConfigException(
            "only %d of %d nodes of site %s came up in time; run this again"
                .formatted(certified.size(), nodes, site));
      }
      Thread.sleep(POLL_PERIOD.toMillis());
    }
    deleteSpentTokens();
    err.println("site %s is ready, with %d node(s)".formatted(site, certified.size()));
    return 0;
  }

  /**
   * Prints a token unless an earlier one admits the missing nodes. Returns the time to wait until.
   */
  private Instant offerToken(PrintWriter err) throws IOException {
    TokenCreateCommand token = new TokenCreateCommand();
    try (PolicyView view = policy.open()) {
      requireSameRights(view);
      token.uses = nodes - SiteCommand.nodesAt(site, view).size();
      for (Map.Entry<Resource, TokenBody> earlier : SiteCommand.tokensFor(site, view).entrySet()) {
        if (token.uses > 0 && !isSpent(earlier.getValue())) {
          err.println(
              "token %s still admits %d node(s); if it is lost: rhizome token rm %1$s"
                  .formatted(earlier.getKey().key().name(), earlier.getValue().uses()));
          token.uses -= earlier.getValue().uses();
        }
      }
      token.usualRights = rightsOfSite(view);
      token.labels = labels(view.snapshot(), err);
    }
    if (token.uses > 0) {
      token.spec = spec;
      token.policy = policy;
      token.expires = expires;
      token.limits = limits;
      token.call();
      spec.commandLine().getOut().flush();
    }
    return Instant.now().plus(Expiry.after(expires));
  }

  /**
   * A second run goes on with the nodes and tokens of the first, which must not have other rights.
   */
  private void requireSameRights(PolicyView view) {
    for (Map.Entry<Resource, TokenBody> token : SiteCommand.tokensFor(site, view).entrySet()) {
      NodeRights rights = token.getValue().rights();
      if (!isSpent(token.getValue()) && !limits.applyTo(rights).equals(rights)) {
        throw new ConfigException(
            "token %s admits nodes of site %s with other rights (%s); first run: rhizome token rm %1$s"
                .formatted(token.getKey().key().name(), site, rights.text()));
      }
    }
    for (NodeRights rights : rightsOfNodes(view)) {
      if (!limits.applyTo(rights).equals(rights)) {
        throw new ConfigException(
            "site %s has a node with other rights (%s); first run `rhizome node rights --site %1$s` with the same options"
                .formatted(site, rights.text()));
      }
    }
  }

  /** A further machine gets the rights of the site's first one, where no option names others. */
  private NodeRights rightsOfSite(PolicyView view) {
    return rightsOfNodes(view).stream()
        .map(rights -> rights.vote() == Vote.YES ? rights : rights.withVote(Vote.NO))
        .findFirst()
        .orElse(NodeRights.ALL);
  }

  private List<NodeRights> rightsOfNodes(PolicyView view) {
    return SiteCommand.nodesAt(site, view).stream()
        .flatMap(id -> view.find(EnrollmentKind.NODE.key(id)).stream())
        .map(node -> EntryBody.parse(node.key(), node.body()).rights())
        .toList();
  }

  /** The site's name, and the region of the document that describes it. */
  private Map<String, String> labels(PolicySnapshot snapshot, PrintWriter err) {
    Map<String, JsonNode> specs = new TreeMap<>();
    snapshot
        .list(Kind.SITE.text())
        .forEach((key, document) -> specs.put(key.name(), CanonicalJson.read(document.body())));
    JsonNode described =
        SitePatterns.match(specs, each -> each.path("sites").asText(), () -> Set.of(site))
            .get(site);
    if (described == null) {
      err.println(
          "warning: no Site document describes %s, so its link counts as free".formatted(site));
      return Map.of("site", site);
    }
    String region = described.path("region").asText();
    return region.matches("[A-Za-z0-9][A-Za-z0-9._-]*")
        ? Map.of("site", site, "region", region)
        : Map.of("site", site);
  }

  /**
   * Certifies the site's nodes that are up and have no certificate, or one that no other node of
   * the site renews. Returns the number that have one.
   */
  private int certifyNewNodes(Set<String> certified) throws IOException {
    List<NodeInfo> members;
    try (NodeClient client = policy.node.connect()) {
      members =
          client
              .admin()
              .listNodes(
                  ListNodesRequest.newBuilder()
                      .setPage(NodeQuery.newBuilder().setFilter("site=" + site))
                      .build())
              .getNodesList()
              .stream()
              .filter(
                  node -> node.getLabelsOrDefault("site", "").equals(site) && NodeChoice.isUp(node))
              .toList();
    }
    if (members.stream().allMatch(node -> certified.contains(node.getNodeId()))) {
      return certified.size();
    }
    CertifyCommand.certifyLacking(spec, policy, members.stream().map(NodeInfo::getNodeId).toList());
    members.forEach(node -> certified.add(node.getNodeId()));
    return certified.size();
  }

  /** The wait may last days, so it outlives a node that restarts or is busy. */
  private int tryToCertify(Set<String> certified, PrintWriter err) throws IOException {
    try {
      int count = certifyNewNodes(certified);
      nodeIsSilent = false;
      return count;
    } catch (StatusRuntimeException e) {
      Status.Code code = e.getStatus().getCode();
      if (noWait || (code != Status.Code.UNAVAILABLE && code != Status.Code.DEADLINE_EXCEEDED)) {
        throw e;
      }
      if (!nodeIsSilent) {
        err.println(
            "waiting: the node does not answer (%s); the token stays valid".formatted(code));
      }
      nodeIsSilent = true;
      return certified.size();
    }
  }

  private void deleteSpentTokens() throws IOException {
    try (PolicyView view = policy.open()) {
      List<Change> deletions =
          SiteCommand.tokensFor(site, view).entrySet().stream()
              .filter(token -> isSpent(token.getValue()))
              .map(token -> Change.delete(token.getKey().key(), token.getKey().version()))
              .limit(PolicyLimits.MAX_CHANGES)
              .toList();
      if (!deletions.isEmpty()) {
        view.propose(deletions);
      }
    }
  }

  private static boolean isSpent(TokenBody token) {
    return token.uses() == 0 || token.expiresMillis() < Instant.now().toEpochMilli();
  }
}
