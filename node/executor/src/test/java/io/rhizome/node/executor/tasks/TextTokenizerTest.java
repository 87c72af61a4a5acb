// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.store.TensorSpec;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class TextTokenizerTest {
  @Test
  void textsShareACallIfPaddingCostsLittle() {
    assertThat(TextTokenizer.costClass(70)).isEqualTo(TextTokenizer.costClass(90));
    assertThat(TextTokenizer.costClass(70)).isNotEqualTo(TextTokenizer.costClass(140));
  }

  @Test
  void boundsTheMemoryOfABatchByItsLongestText() throws Exception {
    TaskFiles files = TaskFiles.in(Path.of("src", "test", "resources", "tasks", "embedding"));
    List<TensorSpec> inputs = List.of(TensorSpec.parse("input_ids:INT64[-1,-1]"));
    try (TextTokenizer tokenizer = TextTokenizer.load(files, inputs)) {
      tokenizer.requireBatchFits(4_096, 512);

      assertThatThrownBy(() -> tokenizer.requireBatchFits(4_097, 512))
          .isInstanceOf(InferenceException.class)
          .hasMessageContaining("4097 texts of up to 512 tokens");
    }
  }
}
