// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.NaturalOrder;
import io.rhizome.node.keys.Identity;
import io.rhizome.text.Printable;
import io.rhizome.v1.ListSignaturesRequest;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.ModelSignatures;
import io.rhizome.v1.NodeInfo;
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

  /** Asks all nodes that are up. */
  static MeshSignatures ask(NodeOption entry, Identity operator, List<NodeInfo> nodes) {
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
                    .withDeadlineAfter(LIST_SECONDS, TimeUnit.SECONDS)
                    .listSignatures(ListSignaturesRequest.getDefaultInstance()));
    for (NodeAnswer<ModelSignatures> answer : answers) {
      ModelSignatures listed = answer.value();
      if (listed != null) {
        all.stored.put(answer.node(), listed.getSignaturesList());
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
    stored.forEach(
        (node, signatures) ->
            signatures.stream()
                .filter(test)
                .forEach(
                    each ->
                        holders
                            .computeIfAbsent(describe(each), first -> new TreeSet<>())
                            .add(NodeChoice.name(node))));
    return holders;
  }
}
