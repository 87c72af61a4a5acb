// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.cli.CliRun;
import io.rhizome.node.cli.FakeNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.ModelInfo;
import io.rhizome.v1.RemoveModelRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that manage stored models. */
class ModelCommandsTest {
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
  void whereListsTheHoldersAndFailsIfThereIsNone() throws Exception {
    CliRun run = run("model", "where", "digits");
    assertThat(run.status()).isZero();
    assertThat(run.out().lines().toList().get(1).split(" +"))
        .containsExactly("node-1", "alive", "4", "-", "ready", node.address);

    assertThat(
            Json.MAPPER
                .readTree(run("model", "where", "digits", "--json").out())
                .at("/holders/0/node")
                .asText())
        .isEqualTo("node-1");
    assertThat(run("model", "where", "digits", "--version", "3"))
        .isEqualTo(new CliRun(1, "no known node holds digits\n", ""));
  }

  @Test
  void showPrintsManifestAndSigner() throws Exception {
    String signer = Identity.loadOrCreate(dir.resolve("operator.key")).nodeId().toString();

    assertThat(run("model", "show", "digits").out())
        .contains("model     digits version 4")
        .contains("signer    " + signer)
        .contains("state     ready")
        .contains("batching  off: the operator set batching=false")
        .contains("inputs    pixels:FP32[-1,1,8,8]")
        .contains("model.pt  3      1");
    var json = Json.MAPPER.readTree(run("model", "show", "digits", "--json").out());
    assertThat(json.at("/manifest/outputs/0/name").asText()).isEqualTo("logits");
    assertThat(json.at("/signer").asText()).isEqualTo(signer);
    assertThat(json.at("/files/0/chunks").asInt()).isEqualTo(1);
  }

  @Test
  void pushRefusesParametersThatDoNotDoWhatTheySay() {
    String push = "model push ../../deploy/models/digits.onnx --name digits --param threads=2";

    CliRun known = proven((push + " --param batching=false --param max_batch_size=0").split(" "));
    assertThat(known.status()).isZero();
    assertThat(known.err()).doesNotContain("parameter");

    CliRun mistyped = proven((push + " --param batchng=false").split(" "));
    assertThat(mistyped.status()).isNotZero();
    assertThat(mistyped.err()).contains("unknown parameter 'batchng'", "takes [batching,");

    CliRun invalid = proven((push + " --param batching=yes").split(" "));
    assertThat(invalid.status()).isNotZero();
    assertThat(invalid.err()).contains("must be true or false, not 'yes'");
  }

  @Test
  void pushWarnsIfOnlyTheirOrderBindsTheInputsOfTorchScript() {
    String push =
        "model push ../executor/src/test/resources/models/pair.pt --name p --output y:FP32[1]";

    assertThat(proven((push + " --input b:FP32[1] --input a:FP32[1]").split(" ")).err())
        .doesNotContain("declared order");
    assertThat(proven((push + " --input u:FP32[1] --input v:FP32[1]").split(" ")).err())
        .contains("[u, v] are passed in the declared order, because the file's names are [a, b]");
  }

  @Test
  void verifyFailsIfAFileIsStillDamagedAndSaysWhy() throws Exception {
    CliRun all = proven("model", "verify");
    assertThat(all.status()).isEqualTo(1);
    assertThat(all.out()).contains("damaged   nobody has it").contains("repaired");

    CliRun one = proven("model", "verify", "digits");
    assertThat(one.status()).isZero();
    assertThat(one.out()).contains("repaired").doesNotContain("damaged");
    assertThat(
            Json.MAPPER
                .readTree(proven("model", "verify", "digits", "--json").out())
                .at("/files/0/state")
                .asText())
        .isEqualTo("REPAIRED");
  }

  @Test
  void gcListsFilesWithAndWithoutDryRun() throws Exception {
    assertThat(proven("model", "gc", "--dry-run").out())
        .contains("incoming/ab  4096   unfinished")
        .contains("would delete 1 file(s), 4 KiB");
    assertThat(proven("model", "gc").out()).contains("deleted 1 file(s), 2 KiB");
    assertThat(
            Json.MAPPER
                .readTree(proven("model", "gc", "--json").out())
                .at("/files/0/bytes")
                .asLong())
        .isEqualTo(2048);
  }

  @Test
  void changesNeedAnOperator() {
    String key = dir.resolve("node.key").toString();
    for (String command : List.of("verify", "gc")) {
      assertThat(run("model", command, "--operator-key", key).err()).contains("PERMISSION_DENIED");
    }
  }

  @Test
  void unloadEndsWithTheCurrentVersionOfANameWithSeveral() {
    node.otherModels =
        List.of(ModelInfo.newBuilder().setName("digits").setVersion(1).setCurrent(true).build());

    assertThat(proven("model", "unload", "digits").out())
        .endsWith("\nthe current version of digits is 1\n");
    assertThat(proven("model", "unload", "digits", "--everywhere").out())
        .containsOnlyOnce("current")
        .endsWith("\nthe current version of digits is 1\n");
  }

  @Test
  void unloadAndRemovePrintTheVersionCount() {
    assertThat(proven("model", "unload", "digits").out())
        .isEqualTo("unloaded 1 version(s) of digits on " + node.address + "\n");
    assertThat(proven("model", "rm", "digits").out())
        .isEqualTo("removed 2 version(s) of digits from " + node.address + "\n");
  }

  @Test
  void removingAPushedModelEverywhereSparesOllamasModelOfThatName() {
    assertThat(proven("model", "rm", "digits", "--everywhere").status()).isZero();
    assertThat(proven("model", "rm", "llama", "--everywhere").status()).isZero();

    assertThat(node.removals).map(RemoveModelRequest::getPushedOnly).containsExactly(true, false);
  }

  @Test
  void removingAModelEverywhereWarnsThatNoCopyMayBeLeft() {
    assertThat(proven("model", "rm", "digits", "--everywhere").err())
        .contains("warning: This deletes the files of digits from every node");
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
