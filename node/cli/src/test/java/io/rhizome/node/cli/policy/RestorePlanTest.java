// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.resources.UpgradeStep;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RestorePlanTest {
  @TempDir Path dir;
  private final SortedMap<ResourceKey, Resource> backup = new TreeMap<>();
  private final SortedMap<ResourceKey, Resource> now = new TreeMap<>();
  private final List<PolicyRecord> history = new ArrayList<>();
  private ResourceKey node;
  private String body;

  @BeforeEach
  void aNodeInTheBackup() throws Exception {
    Identity identity = Identity.loadOrCreate(dir.resolve("node.key"));
    Roster.Entry entry = Roster.Entry.of("node-4", identity, new TreeMap<>());
    node = EnrollmentKind.NODE.key(entry.id());
    body = EntryBody.of(entry);
    put(backup, node, body);
    put(backup, EnrollmentKind.MESH_KEY.only(), "{}");
    put(backup, EnrollmentKind.FOUNDING.only(), "{}");
  }

  private static void put(SortedMap<ResourceKey, Resource> map, ResourceKey key, String body) {
    map.put(key, new Resource(key, 1, body, "operator:a", 0));
  }

  private RestorePlan plan(boolean sameMesh) {
    return plan(5, sameMesh, false);
  }

  private RestorePlan plan(long version, boolean sameMesh, boolean credentials) {
    PolicyImage image = new PolicyImage(new PolicySnapshot(version, now), history);
    return RestorePlan.of(new PolicySnapshot(9, backup), image, sameMesh, credentials);
  }

  private ResourceKey inBackup(String kind, long version) {
    ResourceKey key = new ResourceKey(kind, "k" + version);
    backup.put(key, new Resource(key, version, "{}", "operator:a", 0));
    return key;
  }

  private void commit(long version, Change change) {
    history.add(
        new PolicyRecord(
            version, ProposalId.random(new Random(version)), "operator:a", 0, List.of(change)));
  }

  private void foundAgain() {
    ResourceKey key = EnrollmentKind.FOUNDING.only();
    now.put(key, new Resource(key, 1, "{}", "node:a", 1_000));
    commit(1, Change.put(key, "{}", Change.ABSENT));
  }

  @Test
  void neverRestoresACredentialThatWasDeleted() {
    put(now, EnrollmentKind.FOUNDING.only(), "{}");
    ResourceKey key = inBackup("ApiKey", 7);
    ResourceKey token = inBackup("Token", 8);

    RestorePlan plan = plan(2_000, true, true);

    assertThat(plan.steps()).isEmpty();
    assertThat(plan.withheld()).containsOnlyKeys(key, token, node);
  }

  @Test
  void restoresWhatARecoveryMayHaveLostOnlyOnRequest() {
    put(now, EnrollmentKind.FOUNDING.only(), "{}");
    inBackup("ApiKey", 3);
    ResourceKey survivor = inBackup("Tenant", 4);
    now.put(survivor, backup.get(survivor));
    ResourceKey later = inBackup("ApiKey", 7);

    assertThat(plan(EpochStatement.VERSIONS, true, false).steps()).isEmpty();
    assertThat(plan(EpochStatement.VERSIONS, true, true).steps()).containsOnlyKeys(later);
  }

  @Test
  void restoresCredentialsIntoANewPolicyButNotTwice() {
    ResourceKey key = inBackup("ApiKey", 7);
    foundAgain();
    assertThat(plan(1, true, false).steps()).containsOnlyKeys(key, node);

    commit(2, Change.put(key, "{}", Change.ABSENT));
    commit(3, Change.delete(key, 2));
    assertThat(plan(3, true, true).steps()).containsOnlyKeys(node);

    history.clear();
    assertThat(plan(2_000, true, false).steps()).isEmpty();
  }

  @Test
  void namesARevokedNodeThatANewFoundingEnrolled() {
    backup.remove(node);
    put(backup, EnrollmentKind.REVOKED.key(node.name()), new RevokedBody("node-4", "lost").text());
    put(now, node, body);

    assertThat(plan(true).reenrolled()).containsExactly(node);
  }

  @Test
  void restoresAMissingEnrollment() {
    assertThat(plan(true).steps()).containsOnlyKeys(node);
    assertThat(plan(false).steps()).isEmpty();
  }

  /** Threat model: an operator cannot "undo a revocation, by a recovery or a restore". */
  @Test
  void doesNotRestoreARevokedNode() {
    put(now, EnrollmentKind.REVOKED.key(node.name()), new RevokedBody("node-4", "lost").text());
    assertThat(plan(true).steps()).isEmpty();
  }

  @Test
  void doesNotRestoreANodeWhoseNameIsTaken() throws Exception {
    Identity other = Identity.loadOrCreate(dir.resolve("other.key"));
    put(
        now,
        EnrollmentKind.NODE.key(other.nodeId()),
        EntryBody.of(Roster.Entry.of("node-4", other, new TreeMap<>())));
    assertThat(plan(true).steps()).isEmpty();
  }

  @Test
  void leavesTheUpgradeAndItsStopAlone() {
    inBackup("Upgrade", 3);
    put(now, UpgradeStep.KEY, "{}");

    assertThat(plan(false).steps()).isEmpty();
  }
}
