// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BenchTest {
  @TempDir Path root;

  private Path published() {
    return new Checkout(root).results().resolve("fixed.json");
  }

  @BeforeEach
  void publishAResult() throws IOException {
    Files.createDirectories(new Checkout(root).results());
    Files.writeString(published(), "published");
  }

  @Test
  void aQuickRunLeavesThePublishedResultAlone() throws Exception {
    assertThat(Bench.run(new Fixed(true, 0), new Checkout(root))).isZero();

    assertThat(published()).hasContent("published");
    assertThat(root.resolve("integration-tests/benchmarks/target/results/fixed.json"))
        .content()
        .contains("\"quick\" : true");
  }

  @Test
  void aFullRunReplacesThePublishedResultEvenIfItMissesAThreshold() throws Exception {
    assertThat(Bench.run(new Fixed(false, 2), new Checkout(root))).isOne();

    assertThat(published()).content().contains("\"lost\" : 2");
    assertThat(root.resolve("integration-tests/benchmarks")).doesNotExist();
  }

  private record Fixed(boolean quick, int lost) implements Benchmark {
    @Override
    public String name() {
      return "fixed";
    }

    @Override
    public List<String> method() {
      return List.of();
    }

    @Override
    public Result run(Checkout checkout) {
      return new Result(name(), method(), quick, 0, List.of(Figure.none("lost", lost)), List.of());
    }
  }
}
