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
import org.junit.jupiter.api.io.TempDir;

final class PublishedFiguresTest {
  @TempDir Path results;

  @Test
  void noPublishedFigureIsOlderThanTheLastRelease() throws IOException {
    assertThat(ResultFile.readAll(Checkout.find().results()))
        .allSatisfy(
            (name, result) ->
                assertThat(result.outdatedParts())
                    .as(
                        "run `deploy/bench %s` or delete its result; then run `deploy/bench tables`",
                        name)
                    .isEmpty());
  }

  @Test
  void theDocumentationShowsThePublishedResults() throws IOException {
    GeneratedFiles.render(Checkout.find())
        .forEach(
            (file, content) ->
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
            new Origin("abc", "e69fea3"),
            "new",
            new Origin("def", ReleasedDistribution.BASELINE));

    assertThat(publish("hop", kept).get("hop"))
        .extracting(ResultFile::outdatedParts)
        .isEqualTo(List.of("the row old at commit abc"));
  }

  @Test
  void aHeadlineShowsItsFigureBesideTheThresholdAndAdmitsAMiss() throws IOException {
    assertThat(headlines("faults", Figure.required("gap_kill_ms", 84.2, 250)))
        .contains("benchmarks.md#faults")
        .endsWith("| 84.2 ms | at most 250 ms |\n");
    assertThat(headlines("faults", Figure.required("gap_kill_ms", 250.1, 250)))
        .endsWith("| 250.1 ms | at most 250 ms: **missed** |\n");
  }

  @Test
  void aHeadlineAdmitsALossToItsRivalWithinTheThreshold() throws IOException {
    Figure slower =
        Figure.required("p50_added_ratio", 1.2, 1.3).against("a proxy", Figure.Better.LOWER);

    assertThat(headlines("hop", slower)).endsWith("| 1.2× | at most 1.3×: **behind a proxy** |\n");
  }

  @Test
  void aSkippedFigureHasNoHeadline() throws IOException {
    assertThat(headlines("faults", Figure.skipped("gap_kill_ms"))).isEmpty();
  }

  @Test
  void anUnpublishedMissStaysUntilAPublishedRunHasMeasuredItsFigure() throws IOException {
    UnpublishedMiss miss = UnpublishedMiss.parse("hop lost a quick run lost one");

    assertThat(miss.isOpen(Map.of())).isTrue();
    assertThat(miss.isOpen(publish("hop", Map.of(), Figure.skipped("lost")))).isTrue();
    assertThat(miss.isOpen(publish("hop", Map.of(), Figure.none("lost", 0)))).isFalse();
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
