// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.enrollment.SignatureHandover;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.NodeInfo;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The models and releases of the mesh, also those that only absent nodes hold. Their signers may be
 * unknown: a handover only lets a signature stand, which each node still verifies.
 *
 * @param unseen those that a node holds or needs whose signatures could not be read
 * @param all the unseen ones, and then the others
 */
record KnownVersions(List<ModelSignature> unseen, List<ModelSignature> all) {
  /** The length of an id as commands print it. */
  private static final int SHORT_ID = 12;

  static KnownVersions of(PolicySnapshot policy, List<NodeInfo> nodes, MeshSignatures found) {
    Set<ModelSignature> versions = new LinkedHashSet<>();
    List<NodeInfo> silent =
        nodes.stream().filter(node -> !found.stored().containsKey(node)).toList();
    if (!silent.isEmpty()) {
      policy.list(Kind.UPGRADE.text()).values().stream()
          .flatMap(upgrade -> CanonicalJson.read(upgrade.body()).path("releases").valueStream())
          .forEach(release ->
              versions.add(
                  version(SignedManifest.RELEASE_NAME, 1, release.path("manifest").asText())));
    }
    silent.stream()
        .flatMap(node -> node.getModelsList().stream())
        .filter(held -> !EngineResidency.isEngineManifest(held.getManifestId()))
        .forEach(
            held -> versions.add(version(held.getName(), held.getVersion(), held.getManifestId())));
    versions.removeIf(each -> !isId(each.getManifestId()));
    List<ModelSignature> unseen = List.copyOf(versions);
    found.stored().values().stream()
        .flatMap(List::stream)
        .forEach(
            each -> versions.add(version(each.getName(), each.getVersion(), each.getManifestId())));
    return new KnownVersions(unseen, List.copyOf(versions));
  }

  private static ModelSignature version(String name, long version, String id) {
    return ModelSignature.newBuilder().setName(name).setVersion(version).setManifestId(id).build();
  }

  static boolean isId(String text) {
    return text.matches("[0-9a-f]{64}") && SignatureHandover.mayBeManifest(Digest.parse(text));
  }

  /** Returns whether a text names a version, as NAME, NAME:VERSION or by its id. */
  static boolean names(String text, ModelSignature version) {
    return text.equals(version.getName())
        || text.equals(version.getName() + ":" + version.getVersion())
        || (text.length() >= SHORT_ID && version.getManifestId().startsWith(text));
  }

  /** Returns the manifests that a text names. A whole id need not be known. */
  List<Digest> named(String text) {
    return isId(text)
        ? List.of(Digest.parse(text))
        : all.stream()
            .filter(each -> names(text, each))
            .map(MeshSignatures::idOf)
            .distinct()
            .toList();
  }

  /**
   * Returns what a routine replacement keeps. A node that answers must show a valid signature, or
   * it could reserve an id for which a thief signs later. Absent nodes can show none, and come
   * first because they get no new signatures.
   */
  List<Digest> keptAsRoutine(List<Digest> verified) {
    return Stream.concat(unseen.stream().map(MeshSignatures::idOf), verified.stream())
        .distinct()
        .toList();
  }

  /** Names a version, and the nodes that report it if none has shown a valid signature. */
  static String describe(ModelSignature version, List<Digest> verified, List<NodeInfo> nodes) {
    List<String> reporters =
        nodes.stream()
            .filter(node ->
                node.getModelsList().stream()
                    .anyMatch(held -> held.getManifestId().equals(version.getManifestId())))
            .map(NodeChoice::name)
            .sorted()
            .toList();
    return verified.contains(MeshSignatures.idOf(version)) || reporters.isEmpty()
        ? MeshSignatures.describe(version)
        : "%s unverified, as reported by %s; if you do not know this version, revoke those nodes first"
            .formatted(MeshSignatures.describe(version), String.join(", ", reporters));
  }
}
