// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.certificates.CertifyCommand;
import io.rhizome.node.cli.options.Expiry;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.TokenBody;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.SitePatterns;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.NodeQuery;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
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
      "Stop it at any time: the token stays valid, and the same command prints it again and goes on."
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

  @Option(
      names = "--replace",
      paramLabel = "NODE",
      description =
          "Retire this dead node of the site, and enroll a machine with its labels and rights.")
  @Nullable String replace;

  @Option(
      names = "--force",
      description =
          "With --replace: go on although the whole site is away, or the node has a model's last copy or queued results.")
  boolean force;

  @Option(names = "--dry-run", description = "Only say what would change.")
  boolean dryRun;

  /**
   * The nodes that had run before, and were away at the start. They may be dead, so nobody waits
   * for them.
   */
  private final Set<String> away = new HashSet<>();

  private boolean nodeIsSilent;

  @Override
  public Integer call() throws Exception {
    if (nodes < 1 || site.contains(",")) {
      throw new ConfigException(
          "give one site and --nodes from 1, not '%s' and %d".formatted(site, nodes));
    }
    PrintWriter err = spec.commandLine().getErr();
    if (force && replace == null) {
      throw new ConfigException("--force needs --replace");
    }
    Instant until = Instant.now().plus(Expiry.after(expires));
    int status = enroll(err);
    if (status != 0 || dryRun) {
      return status;
    }
    if (!CertifyCommand.hasAuthority(policy)) {
      err.println(
          "no ca.key lies beside the operator key, so run this again where it does to certify the nodes; if it is lost, run `rhizome mesh replace-ca`");
      return 0;
    }
    Set<String> certified = new HashSet<>();
    int announced = -1;
    while (tryToCertify(certified, err) + away.size() < nodes) {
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
      if (announced != certified.size()) {
        announced = certified.size();
        err.println(
            "waiting for %d node(s) of site %s to start; Ctrl-C ends only the command"
                .formatted(nodes - announced - away.size(), site));
        err.flush();
      }
      Thread.sleep(POLL_PERIOD.toMillis());
    }
    deleteSpentTokens();
    err.println(
        away.isEmpty()
            ? "site %s is ready, with %d node(s); its clients call %s"
                .formatted(site, certified.size(), siteName())
            : "site %s has %d node(s) up, and %d away"
                .formatted(site, certified.size(), away.size()));
    return 0;
  }

  private String siteName() {
    return HostNames.siteName(Map.of("site", site)).orElseThrow();
  }

  /**
   * Retires the node to replace, and prints a token for the missing nodes. Returns the exit status.
   * The token is made first, so that it keeps the node's labels and rights if the command is
   * interrupted.
   */
  private int enroll(PrintWriter err) throws Exception {
    TokenCreateCommand token = new TokenCreateCommand();
    token.spec = spec;
    token.policy = policy;
    token.expires = expires;
    token.limits = limits;
    Roster.Entry dead;
    Map<Resource, TokenBody> earlier;
    int missing;
    try (PolicyView view = policy.open()) {
      requireSameRights(view);
      dead = findDead(view, err);
      earlier = SiteCommand.tokensFor(site, view);
      earlier.values().removeIf(SiteAddCommand::isSpent);
      int offered = earlier.values().stream().mapToInt(TokenBody::uses).sum();
      int staying = SiteCommand.nodesAt(site, view).size() - (dead == null ? 0 : 1);
      if (replace != null) {
        nodes = Math.max(nodes, staying + (dead != null || offered > 0 ? 1 : 0));
      }
      missing = Math.max(0, nodes - staying);
      token.uses = missing - offered;
      token.usualRights = dead == null ? rightsOfSite(view) : forNewNode(dead.rights());
      token.labels = dead == null ? labels(view.snapshot(), err) : dead.labels();
      noteAbsent(view, dead, err);
    }
    if (dryRun) {
      err.println("a token would enroll %d node(s); nothing was changed".formatted(missing));
      return 0;
    }
    String created = token.uses > 0 ? token.create() : null;
    if (created != null) {
      tokenFiles().save(created);
    }
    int status = dead == null ? 0 : retire(dead, err);
    if (status == 0 && missing > 0) {
      printToken(token, created, earlier, err);
    }
    return status;
  }

  private Roster.@Nullable Entry findDead(PolicyView view, PrintWriter err) {
    if (replace == null) {
      return null;
    }
    Roster.Entry dead = DeadNode.find(view, site, replace, force).orElse(null);
    if (dead != null) {
      err.println(
          "%s (%s) will be retired for good; a new machine gets its labels and rights"
              .formatted(dead.name(), dead.id().shortName()));
      if (dryRun) {
        RevocationEffects.ofNode(dead.id().toString(), view.requireNodes()).forEach(err::println);
      }
    } else if (dryRun || !Revocation.finish(policy, view, replace, err)) {
      err.println(
          "%s was retired before; to replace a later node of that name, give its id"
              .formatted(replace));
    }
    return dead;
  }

  private int retire(Roster.Entry dead, PrintWriter err) throws Exception {
    RetireCommand retire = new RetireCommand();
    retire.spec = spec;
    retire.policy = policy;
    retire.name = dead.id().toString();
    retire.force = force;
    return retire.retire(err);
  }

  private void noteAbsent(PolicyView view, Roster.@Nullable Entry dead, PrintWriter err) {
    List<String> ofSite = SiteCommand.nodesAt(site, view);
    Map<String, NodeInfo> listed = new TreeMap<>();
    view.requireNodes().forEach(node -> listed.put(node.getNodeId(), node));
    PolicyNames names = new PolicyNames(view);
    for (String id : ofSite) {
      // A node that has never run may be known only to policy.
      NodeInfo node = listed.get(id);
      if ((node == null || !NodeChoice.isUp(node))
          && (dead == null || !dead.id().toString().equals(id))) {
        boolean hasRun = node != null && !node.getApiAddress().isEmpty();
        if (hasRun) {
          away.add(id);
        }
        err.println(
            "%s %s. If it is dead: `rhizome site add %s --replace %s`"
                .formatted(
                    names.name(EnrollmentKind.NODE.key(id)),
                    hasRun
                        ? "is away; if it has no certificate, run this again when it is back"
                        : "has joined, but has not started yet; run `rhizome up` on its machine",
                    site,
                    NodeChoice.shortId(id)));
      }
    }
  }

  /** Prints the new token, or else an earlier one again. Names the others. */
  private void printToken(
      TokenCreateCommand token,
      @Nullable String created,
      Map<Resource, TokenBody> earlier,
      PrintWriter err)
      throws IOException {
    String text = created;
    for (Map.Entry<Resource, TokenBody> each : earlier.entrySet()) {
      String id = each.getKey().key().name();
      Optional<String> saved = tokenFiles().read(id);
      if (text == null && saved.isPresent()) {
        text = saved.get();
        token.uses = each.getValue().uses();
        token.usualRights = each.getValue().rights();
      } else {
        err.println(
            "token %s still enrolls %d node(s); %s"
                .formatted(
                    id,
                    each.getValue().uses(),
                    saved.isPresent()
                        ? "it is in " + tokenFiles().fileOf(id)
                        : "if it is lost: rhizome token rm " + id));
      }
    }
    if (text != null) {
      token.print(text);
      spec.commandLine().getOut().flush();
    }
  }

  private SiteTokenFiles tokenFiles() {
    return new SiteTokenFiles(policy.node.operator.file(), spec.commandLine().getErr());
  }

  private static NodeRights forNewNode(NodeRights old) {
    return old.vote() == Vote.YES ? old : old.withVote(Vote.NO);
  }

  /**
   * A second run goes on with the nodes and tokens of the first, which must not have other rights.
   */
  private void requireSameRights(PolicyView view) {
    for (Map.Entry<Resource, TokenBody> token : SiteCommand.tokensFor(site, view).entrySet()) {
      NodeRights rights = token.getValue().rights();
      if (!isSpent(token.getValue()) && !limits.applyTo(rights).equals(rights)) {
        throw new ConfigException(
            "token %s enrolls nodes of site %s with other rights (%s); first run: `rhizome token rm %1$s`"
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
        .map(SiteAddCommand::forNewNode)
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
    CertifyCommand.certifyLacking(
        spec, policy, members.stream().map(NodeInfo::getNodeId).toList(), siteName());
    members.forEach(node -> certified.add(node.getNodeId()));
    away.removeAll(certified);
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
        deletions.forEach(deletion -> tokenFiles().delete(deletion.key().name()));
      }
    }
  }

  private static boolean isSpent(TokenBody token) {
    return token.uses() == 0 || token.expiresMillis() < Instant.now().toEpochMilli();
  }
}
