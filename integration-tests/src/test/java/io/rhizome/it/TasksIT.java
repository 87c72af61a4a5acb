// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static io.rhizome.it.SharedMesh.BYSTANDER;
import static io.rhizome.it.SharedMesh.PUSHED_TO;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.demo.SentenceModel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests pulling models from a mock hub and getting readable results from them. */
@OnSharedMesh
final class TasksIT {
  private static final Checkout CHECKOUT = Checkout.find();
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private static MockHub hub;

  @BeforeAll
  static void startAHub() throws IOException {
    hub = MockHub.start(CHECKOUT.root().resolve("node/executor/src/test/resources/tasks"));
  }

  @AfterAll
  static void stopIt() {
    hub.close();
  }

  /** Pulls a repository and asks the model through a node that does not hold it. */
  private static String ask(LocalMesh mesh, Path downloads, String repository, String... options)
      throws Exception {
    Command.run(
            downloads,
            LIMIT,
            List.of(
                "env",
                "HF_ENDPOINT=" + hub.endpoint(),
                CHECKOUT.launcher().toString(),
                "model",
                "pull",
                "hf://" + MockHub.OWNER + "/" + repository,
                "--downloads",
                downloads.toString(),
                "--node",
                mesh.node(PUSHED_TO).address(),
                "--operator-key",
                mesh.operatorKey().toString()))
        .orThrow();
    mesh.awaitHolders(repository, 1);
    List<String> words = new ArrayList<>(List.of("infer", repository));
    words.addAll(List.of(options));
    return mesh.ask(BYSTANDER, words.toArray(String[]::new)).orThrow().out();
  }

  @Test
  void comparesSentences(LocalMesh mesh, @TempDir Path downloads) throws Exception {
    assertThat(
            ask(
                mesh,
                downloads,
                "embedding",
                "--text",
                "the cat",
                "--text",
                "dog",
                "--text",
                "a kitten"))
        .startsWith(" 0.000  dog\n 1.000  a kitten\n");
  }

  @Test
  void keepsTheVectorsOfAName(LocalMesh mesh, @TempDir Path folder) throws Exception {
    Path pooling = SentenceModel.unpack(folder).resolve("1_Pooling/config.json");
    String[] push = {"model", "push", folder.toString(), "--name", "sentences"};
    mesh.operate(PUSHED_TO, push).orThrow();
    mesh.awaitHolders("sentences", 1);
    Files.writeString(
        pooling,
        "{\"word_embedding_dimension\": 384, \"pooling_mode_cls_token\": true, \"pooling_mode_mean_tokens\": false}");

    assertThat(mesh.tryToOperate(PUSHED_TO, push).err())
        .contains("sentences:2 gives other vectors than sentences:1", "--replace-vectors");

    mesh.operate(
            PUSHED_TO,
            "model",
            "push",
            folder.toString(),
            "--name",
            "sentences",
            "--replace-vectors")
        .orThrow();

    assertThat(
            mesh.ask(PUSHED_TO, "infer", "sentences", "--text", "a", "--json")
                .orThrow()
                .json()
                .path("model_version")
                .asText())
        .isEqualTo("2");
    assertThat(
            mesh.ask(BYSTANDER, "infer", "sentences:1", "--text", "a", "--json")
                .orThrow()
                .json()
                .path("model_version")
                .asText())
        .isEqualTo("1");
    assertThat(
            mesh.tryToOperate(
                    PUSHED_TO,
                    "rollout",
                    "start",
                    "sentences",
                    "--from=1",
                    "--to=2",
                    "--compare=none")
                .err())
        .contains("Rollout/sentences would mix them");
  }

  @Test
  void namesTheClassOfAText(LocalMesh mesh, @TempDir Path downloads) throws Exception {
    assertThat(ask(mesh, downloads, "sentiment", "--text", "A good film."))
        .startsWith("POSITIVE (0.982), NEGATIVE (0.018)\n");
  }

  @Test
  void findsNamesAndPlaces(LocalMesh mesh, @TempDir Path downloads) throws Exception {
    assertThat(ask(mesh, downloads, "entities", "--text", "Ada Lovelace lived in London."))
        .startsWith("Ada Lovelace PER (1.000), London LOC (1.000)\n");
  }

  @Test
  void ranksTextsTheBestFirst(LocalMesh mesh, @TempDir Path downloads) throws Exception {
    String[] words = {"--query", "Who sleeps?", "--text", "a dog", "--text", "the cat"};
    assertThat(ask(mesh, downloads, "ranking", words))
        .startsWith("  1.000  the cat\n  0.000  a dog\n");
  }

  @Test
  void answersAQuestion(LocalMesh mesh, @TempDir Path downloads) throws Exception {
    String[] words = {"--question", "Where?", "--text", "Ada lived in London."};
    assertThat(ask(mesh, downloads, "answers", words)).startsWith("in London (");
  }
}
