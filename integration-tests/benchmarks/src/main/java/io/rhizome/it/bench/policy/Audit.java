// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Checks these invariants after writers and faults have stopped:
 *
 * <ul>
 *   <li>All nodes have byte-identical policy.
 *   <li>The observed records are complete, and replaying them yields that policy.
 *   <li>Every acknowledged write is the record at its acknowledged version.
 *   <li>No feed received a duplicate, out-of-order or conflicting version.
 * </ul>
 *
 * @param version the version of all nodes
 * @param acknowledged the number of writes checked
 * @param lost the number of acknowledged writes that are missing
 * @param faults descriptions of all other violations
 */
record Audit(long version, int acknowledged, int lost, List<String> faults) {
  /** Waits until all nodes reach the same version, then checks the invariants. */
  static Audit of(PolicyMesh mesh) {
    long newest = Math.max(mesh.acks().newest(), mesh.observed().newest());
    mesh.awaitVersion(mesh.leader(), newest);
    long version = mesh.nodes().status(mesh.leader()).orElseThrow().getVersion();
    for (int i = 1; i <= mesh.size(); i++) {
      mesh.awaitVersion(i, version);
    }
    for (int i = 1; i <= mesh.size(); i++) {
      FeedChecker feed = mesh.feeds().get(i - 1);
      if (mesh.votes(i)) {
        mesh.await("a feed at " + version, () -> feed.last() >= version);
      }
    }
    List<String> faults = new ArrayList<>();
    List<Long> missing = mesh.observed().missing(version);
    if (!missing.isEmpty()) {
      faults.add("versions never observed: " + missing);
    }
    faults.addAll(compareImages(mesh, version));
    faults.addAll(mesh.observed().contradictions());
    List<Acks.Ack> acks = mesh.acks().all();
    int lost = 0;
    for (Acks.Ack ack : acks) {
      if (!mesh.observed().version(ack.id()).filter(v -> v == ack.version()).isPresent()) {
        lost++;
      }
    }
    return new Audit(version, acks.size(), lost, faults);
  }

  private static List<String> compareImages(PolicyMesh mesh, long version) {
    List<String> faults = new ArrayList<>();
    SortedMap<ResourceKey, Long> expected = mesh.observed().state(ProposalSigner.KIND, version);
    String digest = "";
    for (int i = 1; i <= mesh.size(); i++) {
      PolicyImage image = mesh.image(i);
      String node = PolicyMesh.name(i);
      image.records().forEach(record -> mesh.observed().observe(node, record));
      String found = digest(image);
      digest = digest.isEmpty() ? found : digest;
      if (!found.equals(digest)) {
        faults.add("%s has digest %s, not %s".formatted(node, found, digest));
      }
      SortedMap<ResourceKey, Long> state = new TreeMap<>();
      for (Resource resource : image.snapshot().list(ProposalSigner.KIND).values()) {
        state.put(resource.key(), resource.version());
      }
      if (!state.equals(expected)) {
        faults.add(
            "%s has %s, but replaying the records yields %s".formatted(node, state, expected));
      }
    }
    return faults;
  }

  private static String digest(PolicyImage image) {
    try {
      MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
      return HexFormat.of().formatHex(sha256.digest(PolicyCodec.encode(image)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /** Returns true if all invariants hold. */
  boolean clean() {
    return lost == 0 && faults.isEmpty();
  }

  /** Returns a summary line and one line per violation. */
  @Override
  public String toString() {
    return "%d acknowledged, %d lost, all nodes at version %d%s"
        .formatted(
            acknowledged,
            lost,
            version,
            faults.isEmpty() ? "" : "\n  FAULT " + String.join("\n  FAULT ", faults));
  }
}
