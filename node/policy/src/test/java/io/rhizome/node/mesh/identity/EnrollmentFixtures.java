// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.EntryBody;
import java.util.SortedMap;
import java.util.TreeMap;

/** Memberships for tests that do not bootstrap a mesh. */
public final class EnrollmentFixtures {
  private EnrollmentFixtures() {}

  /** Returns a roster's members. */
  public static Enrollments of(Roster roster) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    roster.nodes().forEach(entry -> put(resources, EnrollmentKind.NODE, entry));
    roster.operators().forEach(entry -> put(resources, EnrollmentKind.OPERATOR, entry));
    return Enrollments.of(new PolicySnapshot(1, resources));
  }

  private static void put(
      SortedMap<ResourceKey, Resource> resources, EnrollmentKind kind, Roster.Entry entry) {
    ResourceKey key = kind.key(entry.id());
    resources.put(key, new Resource(key, 1, EntryBody.of(entry), "test", 0));
  }
}
