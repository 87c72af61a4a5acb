// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.text.ConfigException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * The bootstrap proposal, which turns the initial nodes' files into policy once. All initial nodes
 * have the same files, so each voter can compute the proposal and rejects any other.
 *
 * @param mesh the mesh id
 * @param changes the initial resources, derived deterministically from the files
 */
public record Founding(String mesh, List<Change> changes) {
  public Founding {
    changes = List.copyOf(changes);
  }

  /** Derives the proposal from the files; throws {@link ConfigException} if they are invalid. */
  public static Founding of(Roster roster, MeshKey key) {
    List<Change> changes = new ArrayList<>();
    String release = roster.isOfEarlierRelease() ? "" : PolicySnapshot.FOUNDING_RELEASE;
    put(
        changes,
        EnrollmentKind.FOUNDING.only(),
        new FoundingBody(roster.founder(), key.meshId(), release).text());
    put(changes, EnrollmentKind.MESH_KEY.only(), MeshKeyBody.of(key.bytes()));
    try {
      roster
          .nodes()
          .forEach(node -> put(changes, EnrollmentKind.NODE.key(node.id()), EntryBody.of(node)));
      roster
          .operators()
          .forEach(one -> put(changes, EnrollmentKind.OPERATOR.key(one.id()), EntryBody.of(one)));
    } catch (IllegalArgumentException e) {
      throw new ConfigException("the roster: " + e.getMessage(), e);
    }
    if (changes.size() > PolicyLimits.MAX_CHANGES) {
      throw new ConfigException(
          "a mesh is founded by at most %d nodes and operators, the roster has %d; let the others"
                  .formatted(PolicyLimits.MAX_CHANGES - 2, changes.size() - 2)
              + " join with a token");
    }
    return new Founding(key.meshId(), changes);
  }

  /** Returns this proposal with further resources. Throws {@link ConfigException} for too many. */
  public Founding with(List<Change> declared) {
    List<Change> all = new ArrayList<>(changes);
    all.addAll(declared);
    if (all.size() > PolicyLimits.MAX_CHANGES) {
      throw new ConfigException(
          "a mesh is founded with at most %d resources, not %d; apply the documents beside the roster later"
              .formatted(PolicyLimits.MAX_CHANGES, all.size()));
    }
    return new Founding(mesh, all);
  }

  /**
   * Returns this proposal with its protection. Throws {@link ConfigException} if it is full and
   * nodes of release 0.6 may have to read it.
   */
  public Founding protectedBy(Collection<Roster.Entry> operators) {
    if (changes.size() == PolicyLimits.MAX_CHANGES && !policy().isUpgradeFinished()) {
      throw new ConfigException(
          "a roster of release 0.5 or 0.6 founds a mesh with at most %d resources, not %d; remove a node from the roster and let it join with a token, or remove default-placement.yaml"
              .formatted(PolicyLimits.MAX_CHANGES - 1, changes.size()));
    }
    String body = ProtectionBody.ofFounding(operators, changes).text();
    List<Change> all = new ArrayList<>(changes);
    put(all, PolicySnapshot.PROTECTION, body);
    return new Founding(mesh, all);
  }

  private static void put(List<Change> changes, ResourceKey key, String body) {
    changes.add(Change.put(key, body, Change.ABSENT));
  }

  /** Returns the policy that bootstrap will create, which defines membership until then. */
  public PolicySnapshot policy() {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    for (Change change : changes) {
      String body = change.body();
      if (body != null) {
        resources.put(change.key(), new Resource(change.key(), 0, body, "", 0));
      }
    }
    return new PolicySnapshot(0, resources);
  }

  /** Signs the proposal as one of the initial nodes. */
  public Proposal proposal(Identity node, long basis, RandomGenerator random) {
    return Proposals.sign(node, Proof.By.NODE, ProposalId.random(random), mesh, basis, changes);
  }
}
