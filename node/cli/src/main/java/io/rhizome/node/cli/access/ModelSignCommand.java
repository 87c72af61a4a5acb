// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.core.identity.enrollment.EnrollmentKind;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.ModelSignatures;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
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
      "Sign stored models again with your key, on all nodes, so that they outlast a revocation.",
      "No file moves, and loaded models keep running."
    })
public final class ModelSignCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(arity = "0..*", paramLabel = "MODEL", description = "The models (default: all).")
  List<String> models = List.of();

  @Option(
      names = "--signed-by",
      paramLabel = "OPERATOR",
      description =
          "Only the models of this operator, who may be revoked (default: those of all other admitted operators).")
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
    try (PolicyView view = policy.openExcerpt()) {
      PolicyNames names = new PolicyNames(view);
      Set<String> signers = signers(view, names);
      MeshSignatures found = MeshSignatures.ask(policy.node, operator, view.requireNodes());
      requireModels(found);
      Predicate<ModelSignature> wanted =
          each ->
              (models.isEmpty() || models.contains(each.getName()))
                  && !MeshSignatures.signer(each).equals(operator.nodeId().toString());
      Map<String, PublicKey> keys = names.operatorKeys();
      Predicate<ModelSignature> selected = each -> signers.contains(MeshSignatures.signer(each));
      Predicate<ModelSignature> proven = each -> force || isValid(each, keys);
      if (signedBy == null) {
        note(
            found.holders(wanted.and(selected.negate())),
            "a revoked operator signed it; if you trust it, name that operator with --signed-by");
      }
      note(
          found.holders(wanted.and(selected).and(proven.negate())),
          "its signature cannot be verified; if you trust it, add --force");
      found
          .silent()
          .forEach(
              (node, why) ->
                  faults.add("the models on %s keep their signatures: %s".formatted(node, why)));
      Predicate<ModelSignature> chosen = wanted.and(selected).and(proven);
      if (!dryRun) {
        sign(found, chosen, operator);
      }
      print(found.holders(chosen));
    }
    return faults.isEmpty() ? 0 : ExitStatus.FAILED;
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
            .orElseThrow(
                () ->
                    new ConfigException(
                        "--signed-by: no operator is or was called '%s'; see `rhizome operator ls`"
                            .formatted(name)));
    return Set.of(key.name());
  }

  private void requireModels(MeshSignatures found) {
    for (String model : models) {
      if (found.silent().isEmpty()
          && found.holders(each -> each.getName().equals(model)).isEmpty()) {
        throw new ConfigException(
            "no node stores a model '%s'; see `rhizome model ls`".formatted(model));
      }
    }
  }

  /** Verifies a signature here, so that a node cannot have a model of its own signed. */
  static boolean isValid(ModelSignature signature, Map<String, PublicKey> keys) {
    PublicKey key = keys.get(MeshSignatures.signer(signature));
    return key != null
        && PublicKeys.verify(key, signedBytes(signature), signature.getSignature().toByteArray());
  }

  private static byte[] signedBytes(ModelSignature signature) {
    return SignedManifest.signedBytes(Digest.parse(signature.getManifestId()));
  }

  private void note(SortedMap<String, SortedSet<String>> skipped, String why) {
    skipped.keySet().forEach(model -> faults.add(model + " is left out: " + why));
  }

  /** Signs, and removes the nodes that fail from {@code found}. */
  private void sign(MeshSignatures found, Predicate<ModelSignature> chosen, Identity operator) {
    Map<NodeInfo, ModelSignatures> requests = new LinkedHashMap<>();
    found
        .stored()
        .forEach(
            (node, signatures) -> {
              List<ModelSignature> signed =
                  signatures.stream()
                      .filter(chosen)
                      .map(each -> signAgain(each, operator))
                      .toList();
              if (!signed.isEmpty()) {
                requests.put(node, ModelSignatures.newBuilder().addAllSignatures(signed).build());
              }
            });
    for (NodeAnswer<?> answer :
        NodeAnswer.askEach(
            policy.node,
            List.copyOf(requests.keySet()),
            (client, node) -> client.store(operator).replaceSignatures(requests.get(node)))) {
      if (answer.value() == null) {
        faults.add("signing on %s failed: %s".formatted(answer.name(), answer.failure()));
        found.stored().remove(answer.node());
      }
    }
  }

  private static ModelSignature signAgain(ModelSignature old, Identity operator) {
    return old.toBuilder()
        .setSigner(ByteString.copyFrom(operator.nodeId().bytes()))
        .setSignature(ByteString.copyFrom(operator.sign(signedBytes(old))))
        .build();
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
    signed.forEach(
        (model, nodes) ->
            out.println(
                (dryRun ? "would sign " : "signed ") + model + " on " + String.join(", ", nodes)));
    if (signed.isEmpty() && faults.isEmpty()) {
      out.println("no model needs your signature");
    }
    faults.forEach(spec.commandLine().getErr()::println);
  }
}
