// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.ReleasedDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "benchmarks run only on Linux")
class BenchTest {
  private static final String EARLIER =
      "{\"lastRelease\": \"%s\", \"figures\": {\"lost\": 0, \"late\": 0}}"
          .formatted(ReleasedDistribution.LAST);

  @TempDir Path root;

  private Path published() {
    return new Checkout(root).results().resolve("fixed.json");
  }

  @BeforeEach
  void publishAResult() throws IOException {
    Files.createDirectories(new Checkout(root).results());
    Files.writeString(published(), EARLIER);
  }

  @Test
  void aQuickRunLeavesThePublishedResultAlone() throws Exception {
    assertThat(Bench.run(new Fixed(true, Figure.none("lost", 0)), new Checkout(root))).isZero();

    assertThat(published()).hasContent(EARLIER);
    assertThat(root.resolve("integration-tests/benchmarks/target/results/fixed.json"))
        .content()
        .contains("\"quick\" : true");
  }

  @Test
  void aFullRunReplacesThePublishedResultEvenIfItMissesAThreshold() throws Exception {
    assertThat(Bench.run(new Fixed(false, Figure.none("lost", 2)), new Checkout(root))).isOne();

    assertThat(published()).content().contains("\"lost\" : 2");
    assertThat(root.resolve("integration-tests/benchmarks")).doesNotExist();
  }

  @Test
  void aFullRunThatSkipsAPublishedFigureLeavesThePublishedResultAlone() throws Exception {
    Bench.run(new Fixed(false, Figure.none("lost", 0), Figure.skipped("late")), new Checkout(root));

    assertThat(published()).hasContent(EARLIER);
  }

  @Test
  void aCheckGivesTheVerdictAndWritesNothing() throws Exception {
    Checkout checkout = new Checkout(root);

    assertThat(Bench.check(new Fixed(false, Figure.none("lost", 2)), checkout)).isOne();
    assertThat(Bench.check(new Fixed(false, Figure.none("lost", 0)), checkout)).isZero();
    assertThat(Bench.check(new Fixed(true, Figure.none("lost", 0)), checkout)).isZero();

    assertThat(published()).hasContent(EARLIER);
    assertThat(root.resolve("integration-tests/benchmarks")).doesNotExist();
  }

  private record Fixed(boolean quick, List<Figure> figures) implements Benchmark {
    Fixed(boolean quick, Figure... figures) {
      this(quick, List.of(figures));
    }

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
      return new Result(name(), method(), quick, 0, figures, List.of());
    }
  }
}
