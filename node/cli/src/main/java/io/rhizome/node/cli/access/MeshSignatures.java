// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.NaturalOrder;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.text.Printable;
import io.rhizome.v1.ListSignaturesRequest;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.ModelSignatures;
import io.rhizome.v1.NodeInfo;
import java.security.PublicKey;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The signatures of the models that the nodes store.
 *
 * @param stored the signatures of each node that answered
 * @param silent the reason for each other node that holds models, by name
 */
record MeshSignatures(
    Map<NodeInfo, List<ModelSignature>> stored, SortedMap<String, String> silent) {
  private static final long LIST_SECONDS = 60;
  private static final long NEAREST_SECONDS = 3;
  private static final int NEAREST_NODES = 16;

  /** Asks all nodes that are up. */
  static MeshSignatures ask(NodeOption entry, Identity operator, List<NodeInfo> nodes) {
    return ask(entry, operator, nodes, false, LIST_SECONDS);
  }

  /** Also asks for the signatures of releases. */
  static MeshSignatures askWithReleases(NodeOption entry, Identity operator, List<NodeInfo> nodes) {
    return ask(entry, operator, nodes, true, LIST_SECONDS);
  }

  /** Asks a few near nodes briefly, because the revocation of a leaked key must not wait. */
  static MeshSignatures askNearest(NodeOption entry, Identity operator, List<NodeInfo> nodes) {
    List<NodeInfo> near =
        nodes.stream()
            .filter(NodeChoice::isUp)
            .sorted(
                Comparator.comparing(
                    node -> node.getSelf() ? 0 : node.getRttMicros(), Long::compareUnsigned))
            .limit(NEAREST_NODES)
            .toList();
    return ask(entry, operator, near, true, NEAREST_SECONDS);
  }

  private static MeshSignatures ask(
      NodeOption entry,
      Identity operator,
      List<NodeInfo> nodes,
      boolean withReleases,
      long seconds) {
    MeshSignatures all = new MeshSignatures(new LinkedHashMap<>(), new TreeMap<>());
    nodes.stream()
        .filter(node -> !NodeChoice.isUp(node) && node.getModelsCount() > 0)
        .forEach(node -> all.silent.put(NodeChoice.name(node), "it is away"));
    List<NodeAnswer<ModelSignatures>> answers =
        NodeAnswer.askEach(
            entry,
            nodes.stream().filter(NodeChoice::isUp).toList(),
            (client, node) ->
                client
                    .store(operator)
                    .withDeadlineAfter(seconds, TimeUnit.SECONDS)
                    .listSignatures(
                        ListSignaturesRequest.newBuilder().setWithReleases(withReleases).build()));
    for (NodeAnswer<ModelSignatures> answer : answers) {
      ModelSignatures listed = answer.value();
      if (listed != null) {
        all.stored.put(
            answer.node(),
            listed.getSignaturesList().stream()
                .filter(each -> KnownVersions.isId(each.getManifestId()))
                .toList());
      } else if (answer.node().getModelsCount() > 0) {
        all.silent.put(answer.name(), answer.failure());
      }
    }
    return all;
  }

  /** Returns the id of the key that made a signature; empty if the field is malformed. */
  static String signer(ModelSignature signature) {
    return signature.getSigner().size() == NodeId.BYTES
        ? NodeId.of(signature.getSigner().toByteArray()).toString()
        : "";
  }

  /** Names a version for a line of output. */
  static String describe(ModelSignature signature) {
    return Printable.escape(
        "%s version %d (%.12s)"
            .formatted(signature.getName(), signature.getVersion(), signature.getManifestId()));
  }

  /** Returns the names of the holders of each version whose signature passes a test. */
  SortedMap<String, SortedSet<String>> holders(Predicate<ModelSignature> test) {
    SortedMap<String, SortedSet<String>> holders = new TreeMap<>(new NaturalOrder());
    stored.forEach((node, signatures) ->
        signatures.stream()
            .filter(test)
            .forEach(each ->
                holders
                    .computeIfAbsent(describe(each), first -> new TreeSet<>())
                    .add(NodeChoice.name(node))));
    return holders;
  }

  static boolean isRelease(ModelSignature signature) {
    return signature.getName().equals(SignedManifest.RELEASE_NAME);
  }

  /** Verifies a signature here, so that a node cannot have a model of its own signed. */
  static boolean isValid(ModelSignature signature, Map<String, PublicKey> keys) {
    PublicKey key = keys.get(signer(signature));
    return key != null
        && PublicKeys.verify(key, signedBytes(signature), signature.getSignature().toByteArray());
  }

  /** Returns whether a valid signature by this signer would count. */
  static boolean counts(ModelSignature signature, OperatorTrust trust) {
    return !signer(signature).isEmpty()
        && trust.counts(NodeId.parse(signer(signature)), idOf(signature));
  }

  static Digest idOf(ModelSignature signature) {
    return Digest.parse(signature.getManifestId());
  }

  private static byte[] signedBytes(ModelSignature signature) {
    return isRelease(signature)
        ? SignedManifest.signedBytesOfRelease(idOf(signature))
        : SignedManifest.signedBytes(idOf(signature));
  }

  /** Returns the manifests with a signature that passes a test. */
  List<Digest> ids(Predicate<ModelSignature> test) {
    return stored.values().stream()
        .flatMap(List::stream)
        .distinct()
        .filter(test)
        .map(MeshSignatures::idOf)
        .distinct()
        .toList();
  }

  /** Returns the manifests that an operator has signed itself. */
  List<Digest> signedBy(Identity operator) {
    return ids(each -> isValid(each, Map.of(operator.nodeId().toString(), operator.publicKey())));
  }

  /**
   * Replaces the chosen signatures on their nodes. Returns the nodes that failed, with the reasons.
   */
  Map<NodeInfo, String> sign(
      NodeOption entry, Predicate<ModelSignature> chosen, Identity operator) {
    Map<NodeInfo, ModelSignatures> requests = new LinkedHashMap<>();
    stored.forEach((node, signatures) -> {
      List<ModelSignature> signed =
          signatures.stream()
              .filter(chosen)
              .map(old ->
                  old.toBuilder()
                      .setSigner(ByteString.copyFrom(operator.nodeId().bytes()))
                      .setSignature(ByteString.copyFrom(operator.sign(signedBytes(old))))
                      .build())
              .toList();
      if (!signed.isEmpty()) {
        requests.put(node, ModelSignatures.newBuilder().addAllSignatures(signed).build());
      }
    });
    Map<NodeInfo, String> failed = new LinkedHashMap<>();
    NodeAnswer.askEach(
            entry,
            List.copyOf(requests.keySet()),
            (client, node) -> client.store(operator).replaceSignatures(requests.get(node)))
        .stream()
        .filter(answer -> answer.value() == null)
        .forEach(answer -> failed.put(answer.node(), answer.failure()));
    return failed;
  }
}
