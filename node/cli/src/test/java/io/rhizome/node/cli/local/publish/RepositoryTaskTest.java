// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.tasks.TaskFiles;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RepositoryTaskTest {
  @TempDir Path folder;

  @Test
  void warnsIfAnEmbeddingModelLacksItsTokenLimit() throws IOException {
    Files.writeString(folder.resolve("config.json"), "{\"architectures\":[\"BertModel\"]}");
    Files.writeString(folder.resolve("tokenizer.json"), "{}");
    assertThat(findTask()).contains("warning: sentence_bert_config.json is missing");

    Files.writeString(folder.resolve("sentence_bert_config.json"), "{\"max_seq_length\":128}");
    assertThat(findTask()).contains("task: feature-extraction").doesNotContain("warning");
  }

  /** Returns what the search for the task prints. */
  private String findTask() throws IOException {
    StringWriter err = new StringWriter();
    assertThat(
            RepositoryTask.find(
                TaskFiles.in(folder),
                List.of(TensorSpec.parse("input_ids:INT64[-1,-1]")),
                List.of(TensorSpec.parse("sentence_embedding:FP32[-1,4]")),
                new PrintWriter(err)))
        .isPresent();
    return err.toString();
  }
}
