// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import io.rhizome.node.base.text.Glob;
import io.rhizome.node.base.text.Names;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome mesh replace-ca}: moves a mesh to a new CA, one site after another. */
@Command(
    name = "replace-ca",
    description = {
      "Change the mesh's CA without cutting off clients, also if ca.key is lost.",
      "The first run makes a new CA, and adds it to ca.pem, which then verifies both. Nodes keep their certificates until you switch their sites."
    })
public final class ReplaceAuthorityCommand implements Callable<Integer> {
  private static final int MAX_NAMES = 12;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Option(
      names = "--names",
      split = ",",
      paramLabel = "NAME",
      description =
          "Hosts, domains and address ranges that the new CA may sign for, besides those of the old one.")
  List<String> names = List.of();

  @Option(
      names = "--switch",
      split = ",",
      paramLabel = "SITE",
      description =
          "Give these sites certificates from the new CA, once their clients have ca.pem. Takes patterns such as ship-*.")
  List<String> patterns = List.of();

  @Option(
      names = "--finish",
      description = "Switch all other sites, and remove the old CA from ca.key and ca.pem.")
  boolean finish;

  @Option(names = "--dry-run", description = "Only say what would change.")
  boolean dryRun;

  @Override
  public Integer call() throws IOException {
    AuthorityChange change = new AuthorityChange(policy.node.operator.file().resolveSibling(""));
    try (PolicyView view = policy.open()) {
      Collection<Roster.Entry> nodes = view.renewers().enrolled();
      if (!finish && patterns.isEmpty()) {
        begin(change, view);
      } else if (change.isUnderWay()) {
        requireNames(change);
        switchSites(change, view, nodes);
      } else if (!finish) {
        throw new ConfigException(
            "no change of the CA is under way; begin one with: `rhizome mesh replace-ca`");
      }
      printState(change, nodes);
    }
    return 0;
  }

  private void begin(AuthorityChange change, PolicyView view) throws IOException {
    if (!view.authorityChain().isEmpty()) {
      throw new ConfigException(
          "pods get their certificates from the CA in their release's Secret at each start; replace that, as the chart's reference describes");
    }
    Path file = change.directory().resolve(MeshAuthority.CERTIFICATE_FILE);
    say(
        "a new CA goes into %s and %s; no node changes yet"
            .formatted(change.nextDirectory(), file));
    if (dryRun) {
      return;
    }
    if (!change.isUnderWay()) {
      var up = view.requireNodes().stream().filter(NodeChoice::isUp).toList();
      var _ =
          new NewAuthority(change.directory(), names, spec.commandLine().getErr())
              .createIn(change.nextDirectory(), view.snapshot(), up);
    }
    requireNames(change);
    say(
        (change.trustBoth()
                    ? "give clients %s, which verifies both CAs"
                    : "append %s to the file that clients have, because it lacks the old CA")
                .formatted(file)
            + "; then run this with --switch SITE, or with --finish");
  }

  private void requireNames(AuthorityChange change) throws IOException {
    NameScope scope = change.next().scope().orElse(null);
    if (scope != null
        && !scope
            .named()
            .containsAll(
                NameScope.of(Stream.concat(scope.named().stream(), names.stream()).toList())
                    .named())) {
      throw new ConfigException(
          "--names: the new CA exists, and signs only for %s; finish this change first, or delete %s if no site has switched"
              .formatted(scope, change.nextDirectory()));
    }
  }

  private void switchSites(AuthorityChange change, PolicyView view, Collection<Roster.Entry> nodes)
      throws IOException {
    SortedSet<String> sites = chooseSites(sitesOf(nodes));
    sites.removeAll(change.switchedSites());
    List<Roster.Entry> chosen =
        nodes.stream().filter(node -> sites.contains(AuthorityChange.siteOf(node))).toList();
    List<NodeInfo> known = view.requireNodes();
    announce(sites, finish ? nodes : chosen, known);
    if (dryRun) {
      return;
    }
    var _ = change.trustBoth();
    MeshAuthority next = change.next();
    certify(
        view,
        next.besideAnother(),
        chosen.stream().filter(node -> !isCertifiedBy(next, node, view)).toList(),
        known);
    change.addSwitched(sites);
    if (finish) {
      // A certificate without the mark of a change tells all nodes that only the new CA counts.
      String entry = known.stream().filter(NodeInfo::getSelf).findFirst().orElseThrow().getNodeId();
      try (PolicyView later = policy.open()) {
        certify(
            later,
            next,
            nodes.stream().filter(node -> node.id().toString().equals(entry)).toList(),
            known);
      }
      change.finish();
      say(
          "ca.key and ca.pem now have only the new CA; back them up. Clients trust the old CA too until they get this ca.pem");
    }
  }

  private SortedSet<String> chooseSites(SortedSet<String> all) {
    SortedSet<String> chosen = new TreeSet<>();
    for (String pattern : patterns) {
      List<String> matching =
          all.stream().filter(Glob.compile(pattern).asMatchPredicate()).toList();
      if (matching.isEmpty()) {
        throw new ConfigException(
            "--switch: no site matches '%s'; the sites are %s".formatted(pattern, some(all)));
      }
      chosen.addAll(matching);
    }
    return finish ? all : chosen;
  }

  private void announce(Set<String> sites, Collection<Roster.Entry> nodes, List<NodeInfo> known) {
    if (!sites.isEmpty()) {
      say("clients that know only the old CA will refuse the nodes of these sites: " + some(sites));
    }
    Set<String> up =
        known.stream()
            .filter(NodeChoice::isUp)
            .map(NodeInfo::getNodeId)
            .collect(Collectors.toSet());
    List<String> away =
        nodes.stream()
            .filter(node -> !up.contains(node.id().toString()))
            .map(Roster.Entry::name)
            .sorted()
            .toList();
    if (!away.isEmpty()) {
      say(
          "these nodes are away, and switch when they return or get a bundle, so their clients must keep both CAs until then: "
              + some(away));
    }
  }

  private static boolean isCertifiedBy(
      MeshAuthority authority, Roster.Entry node, PolicyView view) {
    return view.find(NodeCertificate.key(node.id()))
        .map(issued -> NodeCertificate.parse(node.id(), issued.body()).decode())
        .filter(issued -> issued.getIssuerX500Principal().equals(authority.name()))
        .isPresent();
  }

  /** A node that is away gets the hosts that it advertised last. */
  private void certify(
      PolicyView view, MeshAuthority authority, List<Roster.Entry> nodes, List<NodeInfo> known)
      throws IOException {
    HostRecords records = new HostRecords(view.snapshot(), view::propose);
    CertificateSigner signer =
        new CertificateSigner(
            node -> authority,
            known.stream().filter(node -> !node.getApiAddress().isEmpty()).toList(),
            new CertificateSigner.Options(List.of(), true, false),
            spec.commandLine().getErr());
    CertificateBatches batches =
        new CertificateBatches(
            policy,
            signer,
            known.stream().filter(NodeChoice::isUp).toList(),
            nodes.stream()
                .map(node -> new CertificateBatches.Request(node, records.hostsToKeep(node.id())))
                .toList(),
            nodes.size() == 1);
    batches.run(view);
    if (batches.countWaiting() > 0) {
      throw new ConfigException(
          "policy has no room for the certificates of %d more nodes; switch fewer sites at a time, and first those that are in reach"
              .formatted(batches.countWaiting()));
    }
  }

  private void printState(AuthorityChange change, Collection<Roster.Entry> nodes)
      throws IOException {
    SortedSet<String> waiting = sitesOf(change.isUnderWay() ? nodes : List.of());
    waiting.removeAll(change.switchedSites());
    PrintWriter out = spec.commandLine().getOut();
    if (policy.json) {
      out.println(
          Json.document(
              Json.MAPPER
                  .createObjectNode()
                  .put("under_way", change.isUnderWay())
                  .set("waiting", Json.MAPPER.valueToTree(waiting))));
    } else if (!change.isUnderWay()) {
      out.println("no change of the CA is under way");
    } else {
      out.println(
          waiting.isEmpty()
              ? "all sites have switched; end the change with --finish"
              : "sites that still have the old CA: " + some(waiting));
    }
  }

  private static SortedSet<String> sitesOf(Collection<Roster.Entry> nodes) {
    return nodes.stream()
        .map(AuthorityChange::siteOf)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static String some(Collection<String> all) {
    return Names.some(List.copyOf(all), MAX_NAMES);
  }

  private void say(String line) {
    spec.commandLine().getErr().println(line);
  }
}
