// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.cli.CliRun;
import io.rhizome.node.cli.FakeNode;
import io.rhizome.node.keys.Identity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the life cycle of API keys against a node that requires them. */
class KeyCommandsTest {
  private static final String KEYS_ONLY =
      "kind: Tenant\nname: acme\nspec: {}\n---\nkind: Mesh\nname: mesh\nspec: {clients: keys}\n";

  @TempDir Path dir;
  private FakeNode node;

  @BeforeEach
  void startANodeThatAsksForKeys() throws Exception {
    node = new FakeNode(dir);
    assertThat(proven("apply", "-f", write("keys.yaml", KEYS_ONLY).toString()).status()).isZero();
  }

  @AfterEach
  void stopTheNode() throws Exception {
    node.stop();
  }

  @Test
  void aViewerKeyGrantsReadAccess() throws Exception {
    assertThat(run("status").err()).contains("UNAUTHENTICATED").contains("needs an API key");
    assertThat(run("node", "ls").err()).contains("UNAUTHENTICATED");
    String viewer = create("--role", "viewer");

    assertThat(viewer).startsWith("rzk1.");
    assertThat(run("status", "--api-key", viewer).status()).isZero();
    assertThat(run("node", "ls", "--api-key", viewer).status()).isZero();
    String file = write("key", viewer + "\n").toString();
    assertThat(run("node", "ls", "--api-key-file", file).status()).isZero();
    assertThat(run("node", "ls", "--api-key-file", file + "x").err()).contains("cannot read", file);
    assertThat(run("node", "health").status()).isZero();
  }

  @Test
  void aKeyNeedsNoTenantDeclaredFirst() {
    CliRun made = proven("key", "create", "ci");

    assertThat(made.out()).startsWith("rzk1.");
    assertThat(made.err()).contains("example use:").doesNotContain(made.out().strip());
    assertThat(proven("key", "create", "another").status()).isZero();
    assertThat(proven("policy", "ls", "Tenant").out()).contains("default");
  }

  @Test
  void aSecondKeyOfOneNameWarnsThatTheFirstStaysValid() {
    CliRun first = proven("key", "create", "phone");
    String id = first.out().split("\\.", -1)[1];

    assertThat(first.err()).doesNotContain("warning");
    assertThat(proven("key", "create", "phone").err())
        .contains("also called 'phone', and stay valid: " + id + ";");
    assertThat(proven("key", "rm", id).status()).isZero();
    assertThat(proven("key", "rm", "phone").status()).isZero();
  }

  @Test
  void anOperatorKeyGrantsReadAccess() {
    assertThat(proven("node", "ls").status()).isZero();
    assertThat(proven("status").status()).isZero();
  }

  @Test
  void aClientKeyGrantsNoReadAccess() {
    assertThat(run("status", "--api-key", create()).err())
        .contains("PERMISSION_DENIED")
        .contains("role client is not for status");
  }

  /** Threat model: the holder of a viewer key cannot "change anything". */
  @Test
  void aViewerCannotApplyPolicy() throws Exception {
    String viewer = create("--role", "viewer");
    Path file = write("t.yaml", "kind: Tenant\nname: mine\nspec: {}\n");
    Path strange = dir.resolve("strange.key");
    Identity.loadOrCreate(strange);

    assertThat(run("apply", "-f", file.toString(), "--api-key", viewer).err()).contains("operator");
    assertThat(
            run(
                    "apply",
                    "-f",
                    file.toString(),
                    "--api-key",
                    viewer,
                    "--operator-key",
                    strange.toString())
                .err())
        .contains("PERMISSION_DENIED");
    assertThat(proven("policy", "ls").out()).doesNotContain("mine");
  }

  @Test
  void keysAreListedAndAuditedWithoutTheirSecrets() {
    String key = create("--origin", "north", "--expires", "30d");
    String secret = key.substring(22);

    assertThat(proven("key", "list").out())
        .contains("ci-runner")
        .contains("acme")
        .contains("client")
        .contains("north")
        .contains(key.substring(5, 21))
        .doesNotContain(secret);
    assertThat(proven("key", "list", "--json").out()).contains("\"tenant\" : \"acme\"");
    assertThat(proven("policy", "audit").out())
        .contains("create ApiKey/" + key.substring(5, 21) + " (ci-runner, client of tenant acme)")
        .doesNotContain(secret);
    assertThat(proven("policy", "ls", "ApiKey", "-o", "yaml").out())
        .contains("kind: ApiKey")
        .doesNotContain(secret);
    assertThat(proven("policy", "ls", "-o", "yaml").out()).doesNotContain("ApiKey");
  }

  @Test
  void aDeletedKeyIsRejected() {
    String viewer = create("--role", "viewer");
    String id = viewer.substring(5, 21);

    assertThat(proven("key", "delete", id).out()).contains("ApiKey/" + id + " deleted");
    assertThat(run("status", "--api-key", viewer).err()).contains("this API key is not valid");
    assertThat(proven("key", "delete", id).err()).contains("rhizome key ls");
    assertThat(proven("key", "list").out()).doesNotContain(id);
  }

  @Test
  void reportsInvalidArgumentsWithARemedy() {
    assertThat(proven("key", "create", "x", "--tenant", "nobody").err())
        .contains("no tenant 'nobody' in policy")
        .contains("rhizome apply");
    assertThat(proven("key", "create", "x", "--tenant", "acme", "--expires", "soon").err())
        .contains("--expires must be a duration such as 12h or 30d");
    assertThat(proven("key", "create", "not a name", "--tenant", "acme").err())
        .contains("INVALID_ARGUMENT")
        .contains("spec.name");
    assertThat(CliRun.of("key").err()).contains("create, ls or rm");
    assertThat(CliRun.of("status", "--node", "tls://127.0.0.1:1#x").err()).contains("52 base32");
  }

  private String create(String... options) {
    List<String> words = new ArrayList<>(List.of("key", "create", "ci-runner", "--tenant", "acme"));
    words.addAll(List.of(options));
    CliRun made = proven(words.toArray(String[]::new));
    assertThat(made.status()).as(made.err()).isZero();
    return made.out().strip();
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
}
