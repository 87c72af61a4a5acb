// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.text.Glob;
import io.rhizome.node.base.text.Names;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.cli.placement.NodeDrain;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.ExcerptIndex;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PolicyStatusRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code rhizome node rights}: shows or changes the rights of enrolled nodes. Others refuse a voter
 * without the right at once, which could cost the majority. A voter's right is therefore first
 * marked as ending, and taken only after the leader has moved its vote.
 */
@Command(
    name = "rights",
    description = {
      "Show or change whether nodes may vote, and which tenants and models they may serve.",
      "What no option names stays as it is. '*' allows all tenants or models again."
    })
public final class RightsCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();
  @Mixin RightsOptions limits = new RightsOptions();

  @Parameters(paramLabel = "NODE", description = "The name, id or id prefix of a node.")
  List<String> nodes = new ArrayList<>();

  @Option(
      names = "--site",
      paramLabel = "PATTERN",
      description = "All nodes of these sites, such as 'ship-*'.")
  String sites = "";

  @Option(names = "--vote", description = "The nodes may vote on policy.")
  boolean vote;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description = "Fail if votes are still moving after this time (default: 5m).")
  String timeout = "5m";

  @Override
  public Integer call() throws IOException {
    Duration limit = NodeDrain.parseTimeout(timeout);
    if (vote && limits.noVote) {
      throw new ConfigException("give --vote or --no-vote, not both");
    }
    if (vote || limits.isSet()) {
      if (nodes.isEmpty() && sites.isEmpty()) {
        throw new ConfigException("name the nodes to change, or their sites with --site");
      }
      change(limit);
    }
    try (PolicyView view = policy.openExcerpt()) {
      Collection<Roster.Entry> chosen = chosen(view).values();
      print(chosen);
      if (limits.models != null) {
        warnAboutModels(view, chosen);
      }
    }
    return 0;
  }

  /** Asks the nodes themselves, because others ignore the models that their rights exclude. */
  private void warnAboutModels(PolicyView view, Collection<Roster.Entry> chosen)
      throws IOException {
    NodeRights rights = limits.applyTo(NodeRights.ALL);
    if (rights.models().isEmpty()) {
      return;
    }
    Set<String> ids = chosen.stream().map(node -> node.id().toString()).collect(Collectors.toSet());
    List<NodeInfo> mesh = view.nodes();
    MeshSignatures stored =
        MeshSignatures.ask(
            policy.node,
            policy.node.operator.load(),
            mesh.stream().filter(node -> ids.contains(node.getNodeId())).toList());
    ModelRightsWarnings.of(rights, mesh, stored)
        .forEach(warning -> spec.commandLine().getErr().println("warning: " + warning));
  }

  private void change(Duration limit) throws IOException {
    List<Roster.Entry> voting = write();
    if (voting.isEmpty()) {
      return;
    }
    spec.commandLine().getErr().println("moving the votes of " + names(voting));
    List<String> ids = voting.stream().map(node -> node.id().toString()).toList();
    Retirement.await(limit, () -> Collections.disjoint(voters(), ids));
    voting = write();
    if (!voting.isEmpty()) {
      throw new ConfigException(
          "%s still vote(s), and will hand over once a majority and a node that may vote are up; see `rhizome policy status`, and then run this again"
              .formatted(names(voting)));
    }
  }

  /** Writes the rights as far as it can now. Returns the nodes that must first give up a vote. */
  private List<Roster.Entry> write() throws IOException {
    try (PolicyView view = policy.openExcerpt()) {
      List<Roster.Entry> voting = new ArrayList<>();
      List<Change> changes = new ArrayList<>();
      SortedMap<ResourceKey, Roster.Entry> chosen = chosen(view);
      requireAnotherThatMayVote(view, chosen.keySet());
      chosen.forEach((key, node) -> {
        NodeRights wanted = limits.applyTo(vote ? node.rights().withVote(Vote.YES) : node.rights());
        if (limits.noVote
            && node.rights().vote() != Vote.NO
            && view.voters().contains(key.name())) {
          voting.add(node);
          wanted = wanted.withVote(Vote.ENDING);
        }
        if (!wanted.equals(node.rights())) {
          changes.add(Change.put(key, EntryBody.of(node.withRights(wanted)), view.version(key)));
        }
      });
      ExcerptIndex.splitEnrollments(changes).forEach(view::propose);
      return voting;
    }
  }

  /** The voters check this too, but only at the last of several commits. */
  private void requireAnotherThatMayVote(PolicyView view, Collection<ResourceKey> chosen) {
    if (limits.noVote
        && enrolled(view).stream()
            .filter(node -> !chosen.contains(node.key()))
            .noneMatch(node -> entry(node).rights().vote() == Vote.YES)) {
      throw new ConfigException("no node that may vote would be left; name fewer nodes");
    }
  }

  /** The nodes that the command names, or all if it names none. */
  private SortedMap<ResourceKey, Roster.Entry> chosen(PolicyView view) {
    SortedMap<ResourceKey, Roster.Entry> chosen = new TreeMap<>();
    if (nodes.isEmpty() || !sites.isEmpty()) {
      Pattern pattern = Glob.compile(sites);
      for (Resource node : enrolled(view)) {
        Roster.Entry entry = entry(node);
        String site = entry.labels().get("site");
        if (sites.isEmpty() || (site != null && pattern.matcher(site).matches())) {
          chosen.put(node.key(), entry);
        }
      }
      if (chosen.isEmpty() && !sites.isEmpty()) {
        throw new ConfigException("no node is at a site '" + sites + "'; see `rhizome site ls`");
      }
    }
    PolicyNames names = new PolicyNames(view);
    for (String name : nodes) {
      Resource node = names.enrolled(EnrollmentKind.NODE, name);
      chosen.put(node.key(), entry(node));
    }
    return chosen;
  }

  private static Collection<Resource> enrolled(PolicyView view) {
    return view.snapshot().list(EnrollmentKind.NODE.text()).values();
  }

  private static Roster.Entry entry(Resource node) {
    return EntryBody.parse(node.key(), node.body());
  }

  private List<String> voters() {
    try (NodeClient client = policy.node.connect()) {
      return client
          .policyStatus()
          .policyStatus(PolicyStatusRequest.getDefaultInstance())
          .getVotersList();
    }
  }

  private static String names(List<Roster.Entry> entries) {
    return Names.some(entries.stream().map(Roster.Entry::name).sorted().toList(), 5);
  }

  private void print(Collection<Roster.Entry> entries) {
    Table table = new Table("NAME", "SITE", "RIGHTS");
    ArrayNode json = Json.MAPPER.createArrayNode();
    for (Roster.Entry node :
        entries.stream().sorted(Comparator.comparing(Roster.Entry::name)).toList()) {
      NodeRights rights = node.rights();
      table.row(node.name(), node.labels().getOrDefault("site", ""), rights.text());
      ObjectNode row = json.addObject().put("name", node.name()).put("id", node.id().toString());
      row.put("vote", rights.vote().text());
      rights.tenants().forEach(row.putArray("tenants")::add);
      rights.models().forEach(row.putArray("models")::add);
    }
    if (policy.json) {
      spec.commandLine().getOut().println(Json.document(json));
    } else {
      table.print(spec.commandLine().getOut());
    }
  }
}
