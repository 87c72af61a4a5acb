// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.ReleasedDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "benchmarks run only on Linux")
final class PublishedFiguresTest {
  @TempDir Path results;

  @Test
  void noPublishedFigureIsOutdated() throws IOException {
    assertThat(ResultFile.readAll(Checkout.find().results()))
        .allSatisfy((name, result) ->
            assertThat(result.outdatedParts())
                .as(
                    "run `deploy/bench %s` or delete its result; then run `deploy/bench tables`",
                    name)
                .isEmpty());
  }

  @Test
  void theDocumentationShowsThePublishedResults() throws IOException {
    GeneratedFiles.render(Checkout.find())
        .forEach((file, content) ->
            assertThat(file)
                .as("run `deploy/bench tables`")
                .usingCharset(UTF_8)
                .hasContent(content));
  }

  @Test
  void aResultThatNamesNoReleaseIsOutdated() throws IOException {
    Files.writeString(results.resolve("hop.json"), "{\"commit\": \"abc\"}");

    assertThat(ResultFile.read(results, "hop").outdatedParts())
        .containsExactly("the run at commit abc");
  }

  @Test
  void aNewResultIsCurrentButARowThatItKeepsMayBeOutdated() throws IOException {
    Map<String, Origin> kept =
        Map.of(
            "old",
            new Origin("abc", "e69fea3", "Z80"),
            "new",
            new Origin("def", ReleasedDistribution.LAST, "Z80"));

    assertThat(publish("hop", kept).get("hop"))
        .extracting(ResultFile::outdatedParts)
        .isEqualTo(List.of("the row old at commit abc"));
  }

  @Test
  void aHeadlineShowsItsFigureAndAdmitsAFailedGate() throws IOException {
    assertThat(headlines("faults", Figure.required("gap_kill_ms", 84.2, 250)))
        .contains("benchmarks.md#faults")
        .endsWith("| 84.2 ms |\n");
    assertThat(headlines("faults", Figure.required("gap_kill_ms", 250.1, 250)))
        .endsWith("| 250.1 ms, **fails its gate** |\n");
  }

  @Test
  void aHeadlineAdmitsALossToItsRival() throws IOException {
    Figure slower = Figure.reported("p50_added_ratio", 1.2).against("a proxy", Figure.Better.LOWER);

    assertThat(headlines("hop", slower)).endsWith("| 1.2×, behind |\n");
  }

  @Test
  void aSkippedFigureHasNoHeadline() throws IOException {
    assertThat(headlines("faults", Figure.skipped("gap_kill_ms"))).isEmpty();
  }

  @Test
  void theHeadlinesLeadWithARealModel() throws IOException {
    publish("faults", Map.of(), Figure.required("gap_kill_ms", 84.2, 250));

    assertThat(headlines("serve", Figure.reported("photo", 0.9)))
        .containsSubsequence("ResNet-50", "| 0.9× |", "| 84.2 ms |");
  }

  private String headlines(String benchmark, Figure figure) throws IOException {
    return Headlines.render(publish(benchmark, Map.of(), figure));
  }

  private Map<String, ResultFile> publish(String name, Map<String, Origin> kept, Figure... figures)
      throws IOException {
    new Result(name, List.of(), false, 0, List.of(figures), List.of(), List.of(), Map.of(), kept)
        .write(results, new Commit("123", false), Machine.read());
    return ResultFile.readAll(results);
  }
}
