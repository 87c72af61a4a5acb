// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.StatusRuntimeException;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.Handovers;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.store.Digest;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome node revoke}: revokes a node's or operator's key and rotates the mesh key. */
@Command(
    name = "revoke",
    description = {
      "Permanently revoke a node or an operator, and rotate the mesh key.",
      "Names the models, queued results and keys that this affects. `node retire` moves them first."
    })
public final class RevokeCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      paramLabel = "NAME",
      description = "The name, id or id prefix of the node or operator.")
  String name = "";

  @Option(names = "--operator", description = "Revoke an operator instead of a node.")
  boolean operator;

  @Option(
      names = "--reason",
      defaultValue = "",
      description = "The reason, shown by rhizome policy audit.")
  String reason = "";

  @Option(
      names = "--dry-run",
      description = "Name what the revocation affects, and revoke nothing.")
  boolean dryRun;

  @Override
  public Integer call() throws IOException {
    operator |= spec.parent().name().equals("operator");
    EnrollmentKind kind = operator ? EnrollmentKind.OPERATOR : EnrollmentKind.NODE;
    Identity own = policy.node.operator.load();
    // A stolen node must not wait for a download. Its certificate then stays in policy, unused.
    try (PolicyView view = operator ? policy.openWithMakers(false) : policy.openExcerpt()) {
      if (!operator
          && !dryRun
          && Revocation.finish(policy, view, name, spec.commandLine().getOut())) {
        return 0;
      }
      PolicyNames names = new PolicyNames(view);
      Resource entry = names.enrolled(kind, name);
      String id = entry.key().name();
      List<NodeInfo> nodes = view.nodes();
      if (operator) {
        revokeOperator(view, names, entry, nodes, own);
        return 0;
      }
      List<Change> changes = Revocation.changes(view, entry, names.name(entry.key()), reason);
      Optional<String> frozen = RevocationEffects.ofVote(id, view.voters(), nodes);
      if (!dryRun && frozen.isPresent()) {
        spec.commandLine().getErr().println(frozen.get());
        spec.commandLine().getErr().flush();
      }
      List<String> queues =
          nodes.stream()
              .filter(node -> node.getNodeId().equals(id))
              .flatMap(node -> RevocationEffects.ofQueues(view, node).stream())
              .toList();
      long version = dryRun ? view.snapshot().version() : commit(nodes, id, changes);
      List<String> effects =
          new ArrayList<>(RevocationEffects.ofNode(id, dryRun ? nodes : stillEnrolled(nodes, id)));
      frozen.filter(warning -> dryRun).ifPresent(effects::add);
      effects.addAll(queues);
      print(entry.key(), names.text(entry.key()), version, effects);
      return 0;
    }
  }

  /** The key may have leaked, so only what the caller has signed too stays valid. */
  private void revokeOperator(
      PolicyView view, PolicyNames names, Resource entry, List<NodeInfo> nodes, Identity own)
      throws IOException {
    String id = entry.key().name();
    boolean itself = id.equals(own.nodeId().toString());
    // A leaked key must not wait for slow nodes, but a revoked key cannot ask them.
    MeshSignatures found =
        dryRun || itself
            ? MeshSignatures.askWithReleases(policy.node, own, nodes)
            : MeshSignatures.askNearest(policy.node, own, nodes);
    List<Digest> kept = new ArrayList<>(itself ? List.of() : found.signedBy(own));
    List<Change> changes =
        Revocation.changesOfOperator(policy.node, view, entry, reason, Set.of(id), kept);
    long version =
        dryRun ? view.snapshot().version() : Revocation.ofOperator(view, changes, itself);
    if (!dryRun && !itself) {
      found = MeshSignatures.askWithReleases(policy.node, own, nodes);
      kept.addAll(found.signedBy(own));
      try (PolicyView after = policy.openWithMakers(false)) {
        kept.removeAll(Handovers.extend(policy.node, after, id, kept));
        Revocation.deleteTokens(after, id::equals);
      }
    }
    List<String> effects =
        new ArrayList<>(
            RevocationEffects.ofSignatures(
                id, view, found, KnownVersions.of(view.snapshot(), nodes, found), kept));
    effects.addAll(RevocationEffects.ofGrants(id, view, names));
    print(entry.key(), names.text(entry.key()), version, effects);
  }

  /** Leaves out the nodes that other commands have revoked meanwhile, if policy can be read. */
  private List<NodeInfo> stillEnrolled(List<NodeInfo> nodes, String revoked) {
    try (PolicyView now = policy.openExcerpt()) {
      return nodes.stream()
          .filter(node ->
              node.getNodeId().equals(revoked)
                  || now.find(EnrollmentKind.REVOKED.key(node.getNodeId())).isEmpty())
          .toList();
    } catch (IOException | StatusRuntimeException e) {
      return nodes;
    }
  }

  private long commit(List<NodeInfo> nodes, String id, List<Change> changes) throws IOException {

    Revocation.avoid(policy.node, nodes, id);
    try (PolicyView elsewhere = policy.openExcerpt()) {
      return Revocation.ofNode(policy, elsewhere, id, changes);
    }
  }

  private void print(ResourceKey key, String text, long version, List<String> effects) {
    PrintWriter out = spec.commandLine().getOut();
    String effect = dryRun ? "would be revoked" : "revoked";
    if (policy.json) {
      ObjectNode json = CommittedLine.json(key, effect, version);
      effects.forEach(json.putArray("affects")::add);
      out.println(Json.document(json));
      return;
    }
    CommittedLine.print(key, text, effect, version, false, out);
    effects.forEach(out::println);
  }
}
