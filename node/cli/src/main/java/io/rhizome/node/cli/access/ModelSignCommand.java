// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.NaturalOrder;
import io.rhizome.node.cli.policy.Handovers;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.store.Digest;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome model sign}: replaces the signatures of stored models with the caller's. */
@Command(
    name = "sign",
    description = {
      "Sign stored models and releases again with your key, on all nodes, so that they outlast a revocation.",
      "No file moves, and loaded models keep running."
    })
public final class ModelSignCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      arity = "0..*",
      paramLabel = "MODEL",
      description = "The models, as NAME, NAME:VERSION or a manifest's id (default: all).")
  List<String> models = List.of();

  @Option(
      names = "--signed-by",
      paramLabel = "OPERATOR",
      description =
          "Only the models of this operator, who may be revoked (default: those of all other enrolled operators).")
  @Nullable String signedBy;

  @Option(names = "--dry-run", description = "List the models, and sign none.")
  boolean dryRun;

  @Option(
      names = "--force",
      description = "Also sign models whose present signature cannot be verified.")
  boolean force;

  private final List<String> faults = new ArrayList<>();

  @Override
  public Integer call() throws IOException {
    Identity operator = policy.node.operator.load();
    try (PolicyView view = policy.openWithMakers(true)) {
      PolicyNames names = new PolicyNames(view);
      Set<String> signers = signers(view, names);
      List<NodeInfo> nodes = view.requireNodes();
      MeshSignatures found = MeshSignatures.askWithReleases(policy.node, operator, nodes);
      KnownVersions known = KnownVersions.of(view.snapshot(), nodes, found);
      requireModels(found, known);
      OperatorTrust trust = OperatorTrust.of(view.snapshot());
      Predicate<ModelSignature> wanted =
          each ->
              isNamed(each, trust)
                  && !MeshSignatures.signer(each).equals(operator.nodeId().toString());
      Map<String, PublicKey> keys = names.operatorKeys();
      Predicate<ModelSignature> selected =
          each ->
              signers.contains(MeshSignatures.signer(each))
                  || (signedBy == null && MeshSignatures.counts(each, trust));
      Predicate<ModelSignature> proven =
          each -> (force && !MeshSignatures.isRelease(each)) || MeshSignatures.isValid(each, keys);
      if (signedBy == null) {
        note(
            found.holders(wanted.and(selected.negate())),
            "a revoked operator signed it; if you trust it, name that operator with --signed-by");
      }
      note(
          found.holders(wanted.and(selected).and(proven.negate())),
          "its signature cannot be verified; if you trust it, add --force");
      Predicate<ModelSignature> chosen = wanted.and(selected).and(proven);
      Optional<String> revoked = signers.stream().filter(trust::isRevoked).findFirst();
      SortedMap<String, SortedSet<String>> signed = new TreeMap<>(new NaturalOrder());
      if (revoked.isPresent()) {
        List<Digest> confirmed = new ArrayList<>(found.ids(chosen));
        confirmed.addAll(found.signedBy(operator));
        keepAtAbsentNodes(view, revoked.get(), known, confirmed)
            .forEach(version -> signed.put(version, new TreeSet<>(Set.of("absent nodes"))));
      } else {
        found
            .silent()
            .forEach((node, why) ->
                faults.add(
                    "the models on %s keep their signatures: %s; `operator rm` lets those stand that you have signed elsewhere"
                        .formatted(node, why)));
      }
      if (!dryRun) {
        found
            .sign(policy.node, chosen, operator)
            .forEach((node, why) -> {
              faults.add("signing on %s failed: %s".formatted(NodeChoice.name(node), why));
              found.stored().remove(node);
            });
      }
      found
          .holders(chosen)
          .forEach((version, holders) ->
              signed.computeIfAbsent(version, first -> new TreeSet<>()).addAll(holders));
      print(signed);
    }
    return faults.isEmpty() ? 0 : ExitStatus.FAILED;
  }

  /** A release is a program for all nodes, so that of a revoked operator must be named. */
  private boolean isNamed(ModelSignature version, OperatorTrust trust) {
    return models.isEmpty()
        ? !MeshSignatures.isRelease(version) || MeshSignatures.counts(version, trust)
        : models.stream().anyMatch(text -> KnownVersions.names(text, version));
  }

  /**
   * Adds manifests to a revoked operator's handover, and describes those that absent nodes gain.
   * Nobody could remove a thief's version there, so a name counts only if it has one version.
   */
  private List<String> keepAtAbsentNodes(
      PolicyView view, String revoked, KnownVersions known, List<Digest> confirmed)
      throws IOException {
    models.stream().map(known::named).filter(ids -> ids.size() == 1).forEach(confirmed::addAll);
    if (!dryRun) {
      confirmed.removeAll(Handovers.extend(policy.node, view, revoked, confirmed));
    }
    OperatorTrust before = OperatorTrust.of(view.snapshot());
    List<String> gained = new ArrayList<>();
    models.stream()
        .filter(text -> KnownVersions.isId(text) && confirmed.contains(Digest.parse(text)))
        .forEach(gained::add);
    for (ModelSignature version : known.unseen()) {
      Digest id = MeshSignatures.idOf(version);
      if (before.counts(NodeId.parse(revoked), id)) {
        continue;
      }
      if (confirmed.contains(id)) {
        gained.add(MeshSignatures.describe(version));
      } else if (isNamed(version, before)) {
        faults.add(
            MeshSignatures.describe(version)
                + " is left out on absent nodes; if you trust it, name it as NAME:VERSION");
      }
    }
    return gained;
  }

  private Set<String> signers(PolicyView view, PolicyNames names) {
    String name = signedBy;
    if (name == null) {
      return view.snapshot().list(EnrollmentKind.OPERATOR.text()).keySet().stream()
          .map(ResourceKey::name)
          .collect(Collectors.toSet());
    }
    ResourceKey key =
        names
            .find(EnrollmentKind.OPERATOR.text(), name)
            .or(() -> names.find(EnrollmentKind.REVOKED.text(), name))
            .orElseThrow(() ->
                new ConfigException(
                    "--signed-by: no operator is or was called '%s'; see `rhizome operator ls`"
                        .formatted(name)));
    return Set.of(key.name());
  }

  private void requireModels(MeshSignatures found, KnownVersions known) {
    for (String model : models) {
      if (found.silent().isEmpty() && known.named(model).isEmpty()) {
        throw new ConfigException(
            "no node stores a model '%s'; see `rhizome model ls`".formatted(model));
      }
    }
  }

  private void note(SortedMap<String, SortedSet<String>> skipped, String why) {
    skipped.keySet().forEach(model -> faults.add(model + " is left out: " + why));
  }

  private void print(SortedMap<String, SortedSet<String>> signed) {
    PrintWriter out = spec.commandLine().getOut();
    if (policy.json) {
      ObjectNode json = Json.MAPPER.createObjectNode().put("dry_run", dryRun);
      json.set("signed", Json.MAPPER.valueToTree(signed));
      json.set("faults", Json.MAPPER.valueToTree(faults));
      out.println(Json.document(json));
      return;
    }
    signed.forEach((model, nodes) ->
        out.println(
            (dryRun ? "would sign " : "signed ") + model + " on " + String.join(", ", nodes)));
    if (signed.isEmpty() && faults.isEmpty()) {
      out.println("no model needs your signature");
    }
    faults.forEach(spec.commandLine().getErr()::println);
  }
}
