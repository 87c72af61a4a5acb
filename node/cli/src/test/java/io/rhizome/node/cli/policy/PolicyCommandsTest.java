// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.CliRun;
import io.rhizome.node.cli.FakeNode;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.previous.UnprotectedNotice;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.RevokedBody;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Commands that read and change the mesh's policy. */
class PolicyCommandsTest {
  private static final String TENANT = "kind: Tenant\nname: acme\nspec:\n  rate: 5\n";

  @TempDir Path dir;
  private FakeNode node;

  @BeforeEach
  void startANode() throws Exception {
    node = new FakeNode(dir);
  }

  @AfterEach
  void stopTheNode() throws Exception {
    node.stop();
  }

  @Test
  void applyCommitsAllDocumentsAtOnceAndReportsEachOutcome() throws Exception {
    Path both = write("both.yaml", TENANT + "---\nkind: Mesh\nname: mesh\nspec: {voters: 3}\n");

    assertThat(proven("apply", "-f", both.toString(), "--dry-run").out())
        .contains("Tenant/acme created (dry run)")
        .contains("policy version 0");
    assertThat(proven("apply", "-f", both.toString()).out())
        .isEqualTo("Tenant/acme created\nMesh/mesh created\npolicy version 1\n");
    write("both.yaml", TENANT.replace("5", "6") + "---\nkind: Mesh\nname: mesh\nspec: {voters: 3}");
    assertThat(proven("policy", "diff", "-f", both.toString()))
        .satisfies(
            run -> assertThat(run.status()).isEqualTo(1),
            run -> assertThat(run.out()).contains("-   rate: 5").contains("+   rate: 6"));
    assertThat(proven("apply", "-f", both.toString(), "--json").out())
        .contains("\"effect\" : \"changed\"")
        .contains("\"effect\" : \"unchanged\"")
        .contains("\"version\" : 2");
    assertThat(proven("policy", "diff", "-f", both.toString())).isEqualTo(new CliRun(0, "", ""));
  }

  @Test
  void applyWarnsOfVersionsThatNobodyHas() throws Exception {
    Path file =
        write(
            "prod.yaml",
            "kind: Model\nname: prod\nspec: {model: digits, versions: [4, 5], traffic:"
                + " [{version: 4, percent: 90}, {version: 5, percent: 10}]}\n");

    CliRun run = proven("apply", "-f", file.toString());

    assertThat(run.status()).isZero();
    assertThat(run.out()).startsWith("Model/prod created");
    assertThat(run.err())
        .isEqualTo(
            "warning: Model/prod: no node has version 5 of 'digits'; push it with: `rhizome model"
                + " push`\n");
  }

  @Test
  void applyAcceptsADirectoryAndRejectsDuplicateDocuments() throws Exception {
    Path files = Files.createDirectory(dir.resolve("policy"));
    Files.writeString(files.resolve("a.yaml"), TENANT);
    Files.writeString(files.resolve("notes.txt"), "not: [yaml");
    assertThat(proven("apply", "-f", files.toString()).out()).contains("Tenant/acme created");

    Files.writeString(files.resolve("b.yml"), "\n" + TENANT);
    CliRun twice = proven("apply", "-f", files.toString());
    assertThat(twice.status()).isEqualTo(1);
    assertThat(twice.err())
        .contains("b.yml:2: Tenant/acme is already declared")
        .contains("a.yaml:1");
  }

  private Path tenant(String directory, String name) throws IOException {
    return Files.writeString(
        Files.createDirectories(dir.resolve(directory)).resolve(name + ".yaml"),
        TENANT.replace("acme", name));
  }

  private CliRun prune(String command, String directory) {
    return proven("policy", command, "-f", dir.resolve(directory).toString(), "-R", "--prune");
  }

  @Test
  void namesWhatItSkipsAndPrunesNothingThatMayBeThere() throws Exception {
    String git = tenant("git", "a").resolveSibling("").toString();
    tenant("git/deep/er", "b");
    write("git/c.json", "{}");

    assertThat(proven("apply", "-f", git).err()).contains("deep: it is a directory", "c.json");
    assertThat(proven("policy", "diff", "-f", git).err()).contains("add --recursive");
    assertThat(prune("apply", "git").out()).contains("Tenant/b created");
    assertThat(proven("apply", "-f", git, "--prune").err()).contains("would delete Tenant/b");
    assertThat(prune("diff", "git").status()).isZero();
  }

  @Test
  void prunesOnlyWhatThisSetAppliedAndNobodyHasTakenOrChanged() throws Exception {
    String own = tenant("one/policy", "kept").resolveSibling("").toString();
    List<Path> deleted =
        List.of(
            tenant("one/policy", "gone"),
            tenant("one/policy", "moved"),
            tenant("one/policy", "acme"));
    assertThat(proven("apply", "-f", own).err()).isEmpty();
    tenant("two/policy", "moved");
    assertThat(prune("apply", "two/policy").out()).doesNotContain("pruned");
    proven("apply", "-f", tenant("loose", "manual").toString());
    proven("apply", "-f", write("edit.yaml", TENANT.replace("5", "6")).toString());
    for (Path file : deleted) {
      Files.delete(file);
    }

    assertThat(proven("apply", "-f", own).err()).contains("Tenant/gone", "--prune deletes it");
    assertThat(proven("apply", "-f", own, "--prune", "--dry-run").out())
        .contains("Tenant/gone pruned (dry run)");
    CliRun diff = prune("diff", "one/policy");
    assertThat(diff.status()).isOne();
    assertThat(diff.out()).contains("Tenant/gone would be pruned").containsOnlyOnce("would be");
    assertThat(prune("apply", "one/policy").err()).contains("rhizome policy rm Tenant/acme");
    assertThat(proven("policy", "ls", "Tenant").out())
        .contains("kept", "moved", "manual", "acme")
        .doesNotContain("gone");
    assertThat(prune("diff", "one/policy").status()).isZero();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void prunesNothingThatMayBeBehindABrokenLink() throws Exception {
    Path target = tenant("shared", "linked");
    Files.createSymbolicLink(tenant("git", "a").resolveSibling("linked.yaml"), target);
    prune("apply", "git");
    Files.delete(target);

    assertThat(prune("apply", "git").err()).contains("would delete Tenant/linked", "broken link");
    assertThat(proven("policy", "ls", "Tenant").out()).contains("linked");
  }

  @Test
  void theClonesOfARepositoryAreOneSet() throws Exception {
    for (var clone :
        Map.of(
                "laptop",
                "git@example.org:fleet/policy.git",
                "job",
                "https://ci:secret@example.org/fleet/policy")
            .entrySet()) {
      tenant(clone.getKey(), clone.getKey());
      Files.writeString(
          Files.createDirectory(dir.resolve(clone.getKey() + "/.git")).resolve("config"),
          "[remote \"origin\"]\n\turl = " + clone.getValue() + "\n");
    }

    prune("apply", "laptop");

    assertThat(prune("apply", "job").out()).contains("Tenant/laptop pruned");
  }

  @Test
  void applyAcceptsTheYamlOutputOfGet() throws Exception {
    assertThat(proven("apply", "-f", write("t.yaml", TENANT).toString()).status()).isZero();
    Path all = write("all.yaml", proven("policy", "ls", "-o", "yaml").out());

    assertThat(proven("apply", "-f", all.toString()).status()).isZero();
  }

  @Test
  void reportsAVersionConflict() throws Exception {
    Path file = write("t.yaml", TENANT);
    assertThat(proven("apply", "-f", file.toString()).status()).isZero();
    String printed = proven("policy", "ls", "Tenant/acme", "-o", "yaml").out();
    assertThat(printed).contains("version: 1");
    write("t.yaml", printed.replace("5", "7"));
    assertThat(proven("apply", "-f", file.toString()).out()).contains("policy version 2");

    CliRun stale = proven("apply", "-f", file.toString());

    assertThat(stale.status()).isEqualTo(1);
    assertThat(stale.err())
        .contains("Tenant/acme: expected version 1, found 2, by operator:")
        .contains("at 2023-11-14T22:13:20Z");
  }

  @Test
  void showsAndAcceptsNamesInsteadOfNodeAndOperatorIds() throws Exception {
    enroll("box-7", "node.key", EnrollmentKind.NODE);
    enroll("alice", "operator.key", EnrollmentKind.OPERATOR);

    assertThat(proven("policy", "ls").out())
        .contains("Node/node-1 ")
        .contains("Operator/alice ")
        .contains("operator:alice")
        .doesNotContain(node.id);
    assertThat(proven("policy", "ls", "--json").out()).contains(node.id);
    assertThat(proven("policy", "history", "Node/node-1").out().lines()).hasSize(2);
    assertThat(proven("policy", "history", "Node/box-7").out().lines()).hasSize(2);
  }

  @Test
  void revokesANodeByNameAndAuditsTheReason() throws Exception {
    enroll("box-7", "node.key", EnrollmentKind.NODE);
    String reason = "stolen from the van while it stood in front of the warehouse".repeat(2);

    assertThat(proven("node", "revoke", "node-9").err()).contains("no node 'node-9' is enrolled");
    assertThat(proven("node", "revoke", "node-1", "--reason", reason).status()).isZero();

    String audit = proven("policy", "audit").out();
    assertThat(audit).contains("delete Node/node-1").contains("create Revoked/node-1 (stolen from");
    assertThat(audit.lines()).allMatch(line -> line.length() <= 120);
    assertThat(proven("policy", "audit", "--json").out())
        .contains(reason)
        .contains("Revoked/" + node.id);
  }

  @Test
  void aSignInIsRevokedOnlyIfItsCheckFitsOrItHasNone() throws Exception {
    enroll("box-7", "node.key", EnrollmentKind.NODE);
    String zeros = "a".repeat(52);
    String other = "b" + zeros.substring(1);

    assertThat(proven("console", "--revoke", other + "-190a55ad").err())
        .contains("typing error, so nothing");
    assertThat(proven("console", "--revoke", zeros + "-190a55ad").err()).isEmpty();
    assertThat(proven("policy", "audit").out())
        .contains("Revoked/sign-in", zeros)
        .doesNotContain(other);

    CliRun bare = proven("console", "--revoke", other);
    assertThat(bare.out()).contains(other + " revoked");
    assertThat(bare.err()).contains("no check");
  }

  @Test
  void anUnknownKindIsAnErrorThatNamesTheKinds() {
    for (List<String> command :
        List.of(
            List.of("policy", "ls", "site"),
            List.of("policy", "ls", "Foo"),
            List.of("policy", "ls", "site/a"),
            List.of("policy", "history", "site/a"),
            List.of("policy", "rm", "site/a"))) {
      CliRun run = proven(command.toArray(String[]::new));
      assertThat(run.status()).isEqualTo(1);
      assertThat(run.err()).contains("unknown kind").contains("Model, Placement, Route");
    }
    assertThat(proven("policy", "ls", "site").err()).contains("did you mean 'Site'?");
    assertThat(proven("policy", "ls", "Site").status()).isZero();
  }

  /** Enrolls the key in the given file of the test directory. */
  private void enroll(String name, String keyFile, EnrollmentKind kind) throws IOException {
    Identity key = Identity.loadOrCreate(dir.resolve(keyFile));
    String body = EntryBody.of(Roster.Entry.of(name, key, new TreeMap<>()));
    commit(Change.put(kind.key(key.nodeId()), body, Change.ABSENT));
  }

  private void commit(Change... changes) throws IOException {
    NodeOption asked = new NodeOption();
    asked.address = node.address;
    CallRetries never = new CallRetries(millis -> {}, line -> {});
    try (PolicyView view =
        PolicyView.read(asked, Identity.load(dir.resolve("operator.key")), never, false)) {
      view.propose(List.of(changes));
    }
  }

  @Test
  void aSecondRunRotatesTheKeyThatAnInterruptedRevocationLeft() throws Exception {
    enroll("box-7", "node.key", EnrollmentKind.NODE);
    for (String command : List.of("revoke", "retire")) {
      enroll(command + "d", command + ".key", EnrollmentKind.NODE);
      NodeId id = Identity.load(dir.resolve(command + ".key")).nodeId();
      commit(
          Change.delete(EnrollmentKind.NODE.key(id), Change.ANY),
          Change.put(
              EnrollmentKind.REVOKED.key(id),
              new RevokedBody(command + "d", "").text(),
              Change.ABSENT));

      assertThat(proven("node", command, command + "d").out())
          .contains("the mesh key is now rotated");
      assertThat(proven("node", command, command + "d").err()).contains("is enrolled");
    }
  }

  @Test
  void aSecondRunFinishesTheRevocationOfANodeThatHadTwoKeys() throws Exception {
    enroll("box-7", "node.key", EnrollmentKind.NODE);
    for (String keyFile : List.of("old.key", "new.key")) {
      enroll("rekeyed", keyFile, EnrollmentKind.NODE);
      NodeId id = Identity.load(dir.resolve(keyFile)).nodeId();
      commit(
          Change.delete(EnrollmentKind.NODE.key(id), Change.ANY),
          Change.put(
              EnrollmentKind.REVOKED.key(id),
              new RevokedBody("rekeyed", "").text(),
              Change.ABSENT));
    }

    assertThat(proven("node", "revoke", "rekeyed").out()).contains("the mesh key is now rotated");
    assertThat(proven("node", "revoke", "rekeyed").err()).contains("no node 'rekeyed' is enrolled");
  }

  @Test
  void aRollbackBringsBackNoCredential() throws Exception {
    enroll("box-7", "node.key", EnrollmentKind.NODE);
    assertThat(proven("key", "create", "leaked").status()).isZero();
    assertThat(proven("policy", "rm", "ApiKey/leaked").status()).isZero();

    assertThat(proven("policy", "rollback", "ApiKey/leaked", "--to", "2").err())
        .contains("is a credential", "create a new one");
  }

  @Test
  void historyRollbackDeleteAndAuditTellWhoDidWhat() throws Exception {
    Path file = write("t.yaml", TENANT);
    assertThat(proven("apply", "-f", file.toString()).status()).isZero();
    write("t.yaml", TENANT.replace("5", "6"));
    assertThat(proven("apply", "-f", file.toString()).status()).isZero();

    assertThat(proven("policy", "rollback", "Tenant/acme", "--to", "1").out())
        .isEqualTo("Tenant/acme rolled back to 1\npolicy version 3\n");
    assertThat(proven("policy", "ls", "Tenant/acme", "--json").out()).contains("\"rate\" : 5");
    assertThat(proven("policy", "rollback", "Tenant/acme", "--to", "9").err())
        .contains("no version 9");
    assertThat(proven("policy", "rm", "Tenant/acme").out()).contains("deleted");
    assertThat(proven("policy", "rm", "Tenant/acme").err()).contains("does not exist");
    assertThat(proven("policy", "ls").out()).doesNotContain("acme");
    assertThat(proven("policy", "rollback", "Tenant/acme", "--to", "4").err())
        .contains("was deleted");
    assertThat(proven("policy", "history", "Tenant/acme").out().lines()).hasSize(5);
    assertThat(proven("policy", "audit").out())
        .contains("create Tenant/acme")
        .contains("delete Tenant/acme")
        .contains("operator:");
    assertThat(proven("policy", "rollback", "Tenant/acme", "--to", "2").status()).isZero();
  }

  @Test
  void anOversizedCommitIsRejectedWithTheLimit() throws Exception {
    StringBuilder many = new StringBuilder();
    for (int i = 0; i < 65; i++) {
      many.append("---\n").append(TENANT.replace("acme", "t" + i));
    }
    assertThat(proven("apply", "-f", write("many.yaml", many.toString()).toString()).err())
        .contains("65 resources would change; at most 64");
    assertThat(proven("policy", "audit", "--json").out()).isEqualToIgnoringWhitespace("[]");
  }

  @Test
  void readingAllOfPolicyNeedsAnOperatorsKey() throws Exception {
    assertThat(run("policy", "ls", "--operator-key", strangersKey().toString()).err())
        .contains("PERMISSION_DENIED");
  }

  @Test
  void statusNamesVotersLeaderAndLag() {
    assertThat(run("policy", "status").out())
        .contains("mesh     " + FakeNode.MESH)
        .contains("leader   " + NodeChoice.shortId(node.id))
        .contains("node-1");
    assertThat(run("policy", "status", "--json").out()).contains("\"lag\" : 0");
  }

  @Test
  void restoresPolicyFromABackup() throws Exception {
    Path file = dir.resolve("policy.backup");
    Path tenants = write("tenants.yaml", TENANT + "---\n" + TENANT.replace("acme", "beta"));
    assertThat(proven("apply", "-f", tenants.toString()).status()).isZero();
    assertThat(proven("policy", "backup", file.toString()).out())
        .contains("policy version 1 of mesh " + FakeNode.MESH + ", 2 resources");
    assertThat(proven("policy", "backup", file.toString()).err()).contains("--overwrite");
    byte[] first = Files.readAllBytes(file);
    assertThat(proven("policy", "backup", "--overwrite", file.toString()).status()).isZero();
    assertThat(Files.readAllBytes(file)).isEqualTo(first);

    assertThat(proven("policy", "rm", "Tenant/beta").status()).isZero();
    write("tenants.yaml", TENANT.replace("5", "9") + "---\n" + TENANT.replace("acme", "gamma"));
    assertThat(proven("apply", "-f", tenants.toString()).status()).isZero();

    assertThat(proven("policy", "restore", file.toString()).err())
        .contains("2 resources that the backup would change or delete")
        .contains("--replace");
    assertThat(proven("policy", "restore", "--dry-run", file.toString()).out())
        .contains("Tenant/acme changed (dry run)", "Tenant/beta created (dry run)")
        .contains("Tenant/gamma deleted (dry run)")
        .contains("policy version 3");
    assertThat(proven("policy", "restore", "--replace", file.toString()).out())
        .contains("Tenant/beta created\n", "3 resources in 1 commits changed, 0 unchanged");
    assertThat(proven("policy", "ls", "--json").out()).contains("beta").doesNotContain("gamma");
    assertThat(proven("policy", "restore", "--json", file.toString()).out())
        .contains("\"commits\" : 0")
        .contains("\"unchanged\" : 2");
  }

  @Test
  void aDamagedBackupOrOneOfAnotherMeshIsRefused() throws Exception {
    Path file = dir.resolve("policy.backup");
    PolicySnapshot tenant = tenantOnly();
    new PolicyBackup("another", new PolicyImage(tenant, List.of())).write(file);
    assertThat(proven("policy", "restore", file.toString()).err())
        .contains("is from mesh another, but this is mesh " + FakeNode.MESH)
        .contains("--other-mesh");
    assertThat(proven("policy", "restore", "--other-mesh", file.toString()).out())
        .contains("Tenant/acme created");

    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
    assertThat(proven("policy", "restore", file.toString()).err())
        .contains("damaged: SHA-256 mismatch");
    Files.writeString(file, "kind: Tenant");
    assertThat(proven("policy", "restore", file.toString()).err()).contains("not a policy backup");
  }

  private static PolicySnapshot tenantOnly() {
    ResourceKey key = new ResourceKey("Tenant", "acme");
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    resources.put(key, new Resource(key, 1, "{\"rate\":5}", "operator:anna", 1));
    return new PolicySnapshot(1, resources);
  }

  @Test
  void aRestoreIsCommittedInPartsAndKeepsInternalResources() {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    for (int i = 0; i < 130; i++) {
      ResourceKey key = new ResourceKey("Tenant", "t" + i);
      resources.put(key, new Resource(key, 1, "{\"rate\":5}", "operator:anna", 1));
    }
    ResourceKey node = new ResourceKey("Node", "n");
    PolicySnapshot tenants = new PolicySnapshot(1, resources);
    resources.put(node, new Resource(node, 1, "{}", "operator:anna", 1));
    PolicySnapshot withNode = new PolicySnapshot(1, resources);

    RestorePlan own = RestorePlan.of(withNode, PolicyImage.EMPTY, true, false);
    RestorePlan others = RestorePlan.of(withNode, PolicyImage.EMPTY, false, false);
    RestorePlan back = RestorePlan.of(tenants, new PolicyImage(withNode, List.of()), true, false);

    assertThat(own.commits()).extracting(List::size).containsExactly(64, 64, 2, 1);
    assertThat(others.steps()).hasSize(130).doesNotContainKey(node);
    assertThat(back.steps()).isEmpty();
  }

  @Test
  void recoverSignsTheNextEpochForTheChosenNode() throws Exception {
    CliRun stranger =
        run("policy", "recover", "--from", "node-1", "--operator-key", strangersKey().toString());
    assertThat(stranger.err()).contains("PERMISSION_DENIED");
    assertThat(proven("policy", "recover", "--from", "node-9").err())
        .contains("no node 'node-9' is known here");

    assertThat(proven("policy", "recover", "--from", "node-1").out())
        .contains("node node-1 is the only voter in epoch 1")
        .contains("policy version 1000000");
    assertThat(run("policy", "status").out()).contains("epoch    1, begun by node-1 alone");
    assertThat(proven("policy", "recover", "--from", "node-1", "--json").out())
        .contains("\"epoch\" : 2");
  }

  private Path strangersKey() throws IOException {
    Path stranger = dir.resolve("stranger.key");
    Identity.loadOrCreate(stranger);
    return stranger;
  }

  @Test
  void schemaPrintsAKindsSchemaOrSuggestsTheNearestKind() {
    assertThat(CliRun.of("policy", "schema", "Site").out()).contains("powerBudgetWatts");
    assertThat(CliRun.of("policy", "schema", "site").err()).contains("did you mean 'Site'");
  }

  private Path write(String name, String text) throws IOException {
    return Files.writeString(dir.resolve(name), text);
  }

  private CliRun proven(String... args) {
    List<String> all = new ArrayList<>(List.of(args));
    all.addAll(List.of("--operator-key", dir.resolve("operator.key").toString()));
    return run(all.toArray(String[]::new));
  }

  private CliRun run(String... args) {
    List<String> all = new ArrayList<>(List.of(args));
    all.addAll(List.of("--node", node.address));
    return CliRun.of(all.toArray(String[]::new));
  }

  @Test
  void theNoticeForRelease06NamesTheCommandThatProtectsTheMesh() throws Exception {
    proven("apply", "-f", write("tenant.yaml", TENANT).toString());
    NodeOption asked = CommandLine.populateCommand(new NodeOption(), "--node", node.address);
    StringWriter err = new StringWriter();

    try (NodeClient client = asked.connect()) {
      UnprotectedNotice.print(client, new PrintWriter(err, true));
    }

    assertThat(err.toString()).contains("is not protected", "`rhizome policy protect`");
  }

  @Test
  void anUndoWithoutAnUpgradeExplainsBothWaysBack() {
    assertThat(proven("upgrade", "undo").err())
        .contains("install the earlier release by hand", "the version that the nodes run now");
  }
}
