// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.node.cli.CliRun;
import io.rhizome.node.cli.FakeNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.jobs.DailyWindow;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class JobCommandsTest {
  private static final String ITEM =
      "{\"inputs\":[{\"name\":\"x\",\"shape\":[1],\"datatype\":\"FP32\",\"data\":[1]}]}\n";

  private static final ByteString ONE = ByteString.copyFrom(new byte[] {0, 0, (byte) 0x80, 0x3f});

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

  private CliRun job(String... words) {
    List<String> all = new ArrayList<>(List.of("job"));
    all.addAll(List.of(words));
    all.addAll(List.of("--node", node.address));
    return CliRun.of(all.toArray(String[]::new));
  }

  private String file(String text) throws Exception {
    return Files.writeString(dir.resolve("in.jsonl"), text).toString();
  }

  private void existing(String id, int items) {
    node.jobs.add(
        new JobSpec(
            new JobId(id),
            "",
            "digits",
            4,
            2,
            Duration.ofDays(7),
            new JobSource("eu", ""),
            JobPlacement.ANY),
        items);
  }

  private static ModelInferResponse answer() {
    return ModelInferResponse.newBuilder()
        .setModelName("digits")
        .addOutputs(InferOutputTensor.newBuilder().setName("y").setDatatype("FP32").addShape(1))
        .addRawOutputContents(ByteString.copyFrom(new byte[] {0, 0, (byte) 0xc0, 0x3f}))
        .build();
  }

  @Test
  void submitSendsEachLineAndSaysHowManyThereAre() throws Exception {
    CliRun run =
        job(
            "submit",
            "digits",
            file(ITEM + "\n" + ITEM + ITEM.strip()),
            "--id",
            "a",
            "--priority",
            "3",
            "--expires",
            "12h");

    assertThat(run).isEqualTo(new CliRun(0, "submitted job a: 3 items\n", ""));
    assertThat(node.jobs.spec("a").priority()).isEqualTo(3);
    assertThat(node.jobs.spec("a").expires()).isEqualTo(Duration.ofHours(12));
    ModelInferRequest item = ModelInferRequest.parseFrom(node.jobs.items("a").get(2));
    assertThat(item.getRawInputContents(0)).isEqualTo(ONE);
  }

  @Test
  void aDryRunShowsEachSiteAndSubmitsNothing() throws Exception {
    CliRun run = job("submit", "digits", file(ITEM + ITEM), "--dry-run", "--id", "a");

    assertThat(run.status()).isZero();
    assertThat(run.out())
        .startsWith(
            "dry run of 2 items for digits; nothing was submitted\nestimate   costs 0.5 in all, ends at 2023-11-14T22:23:20Z\n")
        .containsPattern("home +- +- +0 .* excluded: it is too small")
        .containsPattern("cloud +0.5 +2023-11-14T22:23:20Z +2 +0.5 .* must load the model");
    assertThat(node.jobs.list()).isEmpty();
  }

  @Test
  void aDryRunFailsIfTheTimeCannotBeMet() throws Exception {
    CliRun run = job("submit", "digits", file(ITEM), "--dry-run", "--finish-by", "5m");

    assertThat(run.status()).isOne();
    assertThat(run.out()).contains("late       it will end about 5 min after its time; add nodes");
  }

  @Test
  void theRemedyForALateJobNamesItsWindow() throws Exception {
    String input = file(ITEM);

    CliRun run =
        job("submit", "digits", input, "--dry-run", "--finish-by=5m", "--window=03:00-04:00 UTC");

    assertThat(run.out()).contains("after its time; widen --window, add nodes");
  }

  @Test
  void aTimeToFinishByImpliesTheObjectiveCostAndMustBeWithinTheJobsLife() throws Exception {
    String input = file(ITEM);

    assertThat(job("submit", "digits", input, "--id", "a", "--finish-by", "2h").err()).isEmpty();

    assertThat(job("status", "a").out())
        .contains("objective  cost\n", "finish by  2023-11-15T00:13:20Z\n");
    assertThat(job("submit", "digits", input, "--finish-by", "soon").err())
        .contains("finish_by: expected a duration");
    assertThat(job("submit", "digits", input, "--finish-by", "2999-01-01T00:00:00Z").err())
        .contains("more than 365 days");
    assertThat(job("submit", "digits", input, "--finish-by", "2020-01-01T00:00:00+01:00").err())
        .contains("has passed");
    ZonedDateTime evening = ZonedDateTime.parse("2027-03-27T20:00+01:00[Europe/Rome]");
    assertThat(JobSubmitCommand.resolved("6:00", evening)).isEqualTo("2027-03-28T04:00:00Z");
  }

  @Test
  void submitAcceptsPlacementOptions() throws Exception {
    String input = file(ITEM);

    CliRun run =
        job(
            "submit",
            "digits",
            input,
            "--id",
            "a",
            "--objective",
            "energy",
            "--window",
            "22:00-06:00",
            "--on-mains");
    job("submit", "digits", input, "--id", "b", "--window", "22:00-06:00 Asia/Tokyo");
    job("submit", "digits", input, "--id", "c");

    assertThat(run).isEqualTo(new CliRun(0, "submitted job a: 1 items\n", ""));
    DailyWindow here = DailyWindow.parse("22:00-06:00 " + ZoneId.systemDefault().getId());
    assertThat(node.jobs.spec("a").placement())
        .isEqualTo(new JobPlacement(JobPlacement.Objective.ENERGY, Optional.of(here), true));
    assertThat(node.jobs.spec("c").placement()).isEqualTo(JobPlacement.ANY);
    assertThat(job("status", "a").out())
        .contains("objective  energy\nwindow     " + here + "\npower      mains only\n");
    assertThat(job("status", "b").out()).contains("window     22:00-06:00 Asia/Tokyo\n");
    assertThat(job("status", "c").out())
        .doesNotContain("objective")
        .doesNotContain("window")
        .doesNotContain("power")
        .doesNotContain("from site");
    assertThat(job("submit", "digits", input, "--id", "d", "--objective", "speed"))
        .isEqualTo(
            new CliRun(
                1,
                "",
                "rhizome: objective: latency, cost or energy, not 'speed' (INVALID_ARGUMENT)\n"));
    assertThat(job("submit", "digits", input, "--id", "d", "--window", "at night").err())
        .startsWith("rhizome: window: expected a range such as '22:00-06:00'");
  }

  @Test
  void aWindowNeedsAnExplicitZoneIfTheLocalZoneIsAFixedOffset() {
    ZoneId made = ZoneId.of("GMT+01:00");

    assertThat(JobSubmitCommand.zoned("22:00-06:00", ZoneId.of("Europe/Rome")))
        .isEqualTo("22:00-06:00 Europe/Rome");
    assertThat(JobSubmitCommand.zoned("22:00-06:00 UTC", made)).isEqualTo("22:00-06:00 UTC");
    assertThatThrownBy(() -> JobSubmitCommand.zoned("22:00-06:00", made))
        .hasMessageContaining("'22:00-06:00 +01:00' if its clocks never change");
  }

  @Test
  void statusShowsTheOriginSiteOfAJob() {
    node.jobs.add(
        new JobSpec(
            new JobId("a"),
            "",
            "digits",
            0,
            0,
            Duration.ofDays(7),
            new JobSource("eu", "rome"),
            JobPlacement.ANY),
        1);

    assertThat(job("status", "a").out()).contains("from site  rome\n");
  }

  @Test
  void submitGeneratesAndPrintsAnId() throws Exception {
    CliRun run = job("submit", "digits", file(ITEM), "--json");

    String id = Json.MAPPER.readTree(run.out()).path("id").asText();
    assertThat(id).matches("job-[0-9a-f]{16}");
    assertThat(run.err()).startsWith("job " + id + ";");
  }

  @Test
  void resubmissionIsIdempotentAndRejectsAConflictingJob() throws Exception {
    String input = file(ITEM + ITEM);

    assertThat(job("submit", "digits", input, "--id", "a").status()).isZero();
    assertThat(job("submit", "digits", input, "--id", "a").out())
        .isEqualTo("submitted job a: 2 items\n");
    assertThat(job("submit", "other", input, "--id", "a").err())
        .contains("another job has the id a (ALREADY_EXISTS)");
  }

  @Test
  void announcesOnlyALargeFileBeforeItChecksIt() throws Exception {
    assertThat(job("submit", "digits", file(ITEM), "--id", "a").status()).isZero();
    assertThat(node.jobs.announcements()).isZero();

    String large = file("[{" + " ".repeat(4 << 20));
    assertThat(job("submit", "digits", large, "--id", "b").err()).contains("is one JSON array");
    assertThat(node.jobs.announcements()).isEqualTo(1);
  }

  @Test
  void submitResumesAfterABrokenConnection() throws Exception {
    node.jobs.breakAt(2);

    CliRun run = job("submit", "digits", file(ITEM.repeat(5)), "--id", "a");

    assertThat(run)
        .isEqualTo(new CliRun(0, "submitted job a: 5 items\n", "waiting: the majority is gone\n"));
    assertThat(node.jobs.items("a")).hasSize(5);
  }

  @Test
  void filesOfADirectoryAreItemsInTheOrderOfTheirNames() throws Exception {
    Path images = Files.createDirectory(dir.resolve("images"));
    List<String> names = List.of("a1.png", "A2.PNG", "a10.png", "b.png");
    for (String name : List.of("b.png", "a10.png", "A2.PNG", "a1.png", ".DS_Store", "Thumbs.db")) {
      Files.write(images.resolve(name), new byte[] {1});
    }
    Files.createDirectory(images.resolve("no-file"));

    assertThat(job("submit", "photos", images.toString(), "--id", "a").out())
        .isEqualTo("submitted job a: 4 items\n");
    for (int i = 0; i < names.size(); i++) {
      assertThat(ModelInferRequest.parseFrom(node.jobs.items("a").get(i)).getId())
          .isEqualTo(names.get(i));
    }
    node.jobs.failItem("a", 1, "too dark");
    assertThat(job("results", "a").out())
        .isEqualTo("{\"item\":1,\"id\":\"A2.PNG\",\"error\":\"too dark\"}\n");
    ModelInferRequest first = ModelInferRequest.parseFrom(node.jobs.items("a").get(0));
    assertThat(first.getInputs(0).getName()).isEqualTo("image");
    assertThat(first.getInputs(0).getContents().getBytesContents(0).toByteArray())
        .containsExactly(1);
    assertThat(job("submit", "digits", images.toString()).err())
        .contains("does not accept encoded files");
    String empty = images.resolve("no-file").toString();
    assertThat(job("submit", "photos", empty).err()).contains(empty + ": has no files");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void followsNoLinkOutOfADirectory() throws Exception {
    Path images = Files.createDirectory(dir.resolve("images"));
    Files.createSymbolicLink(
        images.resolve("b.png"), Files.write(images.resolve("a.png"), new byte[] {1}));
    assertThat(job("submit", "photos", images.toString(), "--id", "a").out()).contains("2 items");

    Files.createSymbolicLink(images.resolve("c.png"), Files.writeString(dir.resolve("own"), "x"));

    assertThat(job("submit", "photos", images.toString(), "--id", "b").err())
        .contains("c.png is a link to", "outside the job's directory");
  }

  @Test
  void badInputNamesItsLine() throws Exception {
    String input = file(ITEM + "\n{oops\n");

    CliRun run = job("submit", "digits", input, "--id", "a");

    assertThat(run.status()).isEqualTo(1);
    assertThat(run.err()).startsWith("rhizome: " + input + ":3:").contains("JSON is malformed");
    assertThat(job("submit", "digits", file("{\"inputs\":[]}"), "--id", "b").err())
        .startsWith("rhizome: " + input + ":1: inputs is missing or empty");
    assertThat(job("submit", "digits", file(ITEM + ITEM + "7 8"), "--id", "c").err())
        .startsWith("rhizome: " + input + ":3:");
    Files.write(
        dir.resolve("in.jsonl"), ITEM.replace("x", "é").getBytes(StandardCharsets.ISO_8859_1));
    assertThat(job("submit", "digits", input, "--id", "d").err())
        .startsWith("rhizome: " + input + ":1: ")
        .contains("not text in UTF-8");
    assertThat(job("submit", "digits", "none.jsonl").err()).contains("none.jsonl: no such file");
    assertThat(job("submit", "digits", input, "--expires", "soon").err()).contains("--expires");
  }

  @Test
  void rejectsAnInputShorterThanThePartialUpload() throws Exception {
    String input = file(ITEM.repeat(3) + "{oops\n");
    assertThat(job("submit", "digits", input, "--id", "a").status()).isEqualTo(1);
    int arrived = node.jobs.arrived("a");

    CliRun run = job("submit", "digits", file(ITEM), "--id", "a");

    assertThat(arrived).isLessThanOrEqualTo(3);
    if (arrived > 1) {
      assertThat(run.err()).contains("has 1 items, but " + arrived + " are already uploaded");
    }
  }

  @Test
  void printsARejectionInOneLine() throws Exception {
    node.jobs.maxItems(1);
    assertThat(job("submit", "digits", file(ITEM + ITEM), "--id", "a"))
        .isEqualTo(new CliRun(1, "", "rhizome: a job has at most 1 items (RESOURCE_EXHAUSTED)\n"));
    assertThat(job("status", "none"))
        .isEqualTo(new CliRun(1, "", "rhizome: no job has the id 'none' (NOT_FOUND)\n"));
    node.jobs.fail(JobException.Code.FULL);
    assertThat(job("ls").err()).contains("RESOURCE_EXHAUSTED");
    assertThat(CliRun.of("job").err()).contains("submit, ls, status, watch");
  }

  @Test
  void lsAndStatusAreReadableAndJson() throws Exception {
    existing("a", 3);
    node.jobs.failItem("a", 1, "too dark");

    List<String> lines = job("ls").out().lines().toList();
    assertThat(lines.get(0).split(" +"))
        .containsExactly("ID", "MODEL", "STATE", "ITEMS", "DONE", "FAILED", "PRIO", "SUBMITTED");
    assertThat(lines.get(1).split(" +"))
        .containsExactly("a", "digits:4", "running", "3", "1", "1", "2", "2023-11-14T22:13:20Z");
    assertThat(job("status", "a").out())
        .startsWith("job a is running: 1 of 3 items have results, 1 of them failed\n")
        .contains("expires    not while it runs")
        .contains("waiting    no node is free");
    assertThat(Json.MAPPER.readTree(job("ls", "--json").out()).at("/jobs/0/items").asInt())
        .isEqualTo(3);
    assertThat(Json.MAPPER.readTree(job("status", "a", "--json").out()).path("failed").asInt())
        .isEqualTo(1);
  }

  @Test
  void watchWaitsForTheEndAndFailsIfAnItemFailed() throws Exception {
    existing("a", 3);
    AtomicInteger looks = new AtomicInteger();
    node.jobs.onStatus(() -> {
      int item = looks.getAndIncrement();
      if (item < 3) {
        node.jobs.answer("a", item, answer());
      }
    });

    assertThat(job("watch", "a"))
        .isEqualTo(
            new CliRun(0, "job a is done: 3 of 3 items have results, 0 of them failed\n", ""));
    node.jobs.onStatus(() -> {});
    node.jobs.failItem("a", 2, "too dark");
    CliRun failed = job("watch", "a", "--json");
    assertThat(failed.status()).isEqualTo(1);
    assertThat(Json.MAPPER.readTree(failed.out()).path("failed").asInt()).isEqualTo(1);
  }

  @Test
  void submitCanWait() throws Exception {
    String input = file(ITEM);
    existing("a", 1);
    node.jobs.answer("a", 0, answer());

    CliRun run =
        job("submit", "digits", input, "--id", "a", "--version", "4", "--priority", "2", "--wait");

    assertThat(run.status()).isZero();
    assertThat(run.out())
        .isEqualTo(
            """
            submitted job a: 1 items
            job a is done: 1 of 1 items have results, 0 of them failed
            """);
  }

  @Test
  void resultsAreATableWithTheNamesOfFiles() throws Exception {
    String named = ITEM.replace("{\"inputs\"", "{\"id\":\"c\\nd.png\",\"inputs\"");
    job("submit", "digits", file(ITEM + "\n" + ITEM + "\n" + named + "\n" + ITEM), "--id", "a");
    var cut = answer().toBuilder().setId("b.png").setModelVersion("2");
    Truncation.mark(cut, List.of(0));
    node.jobs.answer("a", 0, cut.build());
    node.jobs.answer("a", 1, classified("=cmd.png", "0.998:7:cat, \"wild\""));
    node.jobs.failItem("a", 2, "too dark");
    node.jobs.failItem("a", 3, "no id");

    assertThat(job("results", "a", "--csv").out())
        .isEqualTo(
            """
            item,id,result,score,error,truncated,version
            0,b.png,1.5,,,yes,2
            1,'=cmd.png,"cat, ""wild\""",0.998,,,
            2,c\\nd.png,,,too dark,,
            3,,,,no id,,
            """);
    assertThat(job("results", "a", "--csv", "--out", "x").status()).isEqualTo(2);
  }

  @Test
  void likeAnswersTravelTogetherAndKeepTheirOwnItemsIdsAndValues() throws Exception {
    existing("a", 300);
    List<String> expected =
        new ArrayList<>(List.of("item,id,result,score,error,truncated,version"));
    for (int item = 0; item < 300; item++) {
      String id = item % 7 == 0 ? "" : "row-" + item;
      if (item % 50 == 9) {
        node.jobs.failItem("a", item, "bad");
        expected.add(item + ",,,,bad,,");
      } else if (item % 50 != 20) {
        ByteBuffer value =
            ByteBuffer.allocate(Float.BYTES).order(ByteOrder.LITTLE_ENDIAN).putFloat(0, item);
        node.jobs.answer(
            "a",
            item,
            answer().toBuilder()
                .setId(id)
                .setModelVersion("" + (1 + item / 100))
                .setRawOutputContents(0, ByteString.copyFrom(value))
                .build());
        expected.add("%d,%s,%d.0,,,,%d".formatted(item, id, item, 1 + item / 100));
      }
    }

    assertThat(job("results", "a", "--csv").out().lines()).containsExactlyElementsOf(expected);
  }

  private static ModelInferResponse classified(String id, String element) {
    ByteString length = ByteString.copyFrom(new byte[] {(byte) element.length(), 0, 0, 0});
    return ModelInferResponse.newBuilder()
        .setId(id)
        .addOutputs(
            InferOutputTensor.newBuilder()
                .setName("classification")
                .setDatatype("BYTES")
                .addShape(1)
                .addShape(1))
        .addRawOutputContents(length.concat(ByteString.copyFromUtf8(element)))
        .build();
  }

  @Test
  void submitWarnsOfAModelThatNoNodeHas() throws Exception {
    CliRun run = job("submit", "nosuch", file(ITEM), "--id", "a");

    assertThat(run.status()).isZero();
    assertThat(run.err()).startsWith("warning: no model 'nosuch'").contains("rhizome model ls");
  }

  @Test
  void resultsAreLinesOrFilesWithFailuresInASeparateDirectory() throws Exception {
    existing("a", 3);
    node.jobs.answer("a", 0, answer());
    node.jobs.failItem("a", 2, "too dark");
    Path out = dir.resolve("out");

    List<String> lines = job("results", "a").out().lines().toList();
    CliRun files = job("results", "a", "--out", out.toString());

    assertThat(lines).hasSize(2);
    assertThat(lines.get(0)).startsWith("{\"item\":0,").contains("\"data\":[1.5]");
    assertThat(lines.get(1)).isEqualTo("{\"item\":2,\"error\":\"too dark\"}");
    assertThat(job("results", "a", "--failed").out()).isEqualTo(lines.get(1) + "\n");
    assertThat(job("results", "a", "--first", "1").out()).isEqualTo(lines.get(1) + "\n");
    assertThat(files.out())
        .isEqualTo("1 results in %s, 1 failed items in %s%n".formatted(out, out.resolve("failed")));
    assertThat(out.resolve("item-000000.json")).hasContent(lines.get(0));
    assertThat(out.resolve("failed/item-000002.json")).hasContent(lines.get(1));

    node.jobs.answer("a", 2, answer());
    assertThat(job("results", "a", "--out", out.toString()).status()).isZero();

    assertThat(out.resolve("failed/item-000002.json")).doesNotExist();
    assertThat(out.resolve("item-000002.json")).exists();
  }

  @Test
  void cancelAndRetryPrintTheNewState() {
    existing("a", 2);
    node.jobs.failItem("a", 0, "too dark");

    assertThat(job("cancel", "a").out()).startsWith("job a is cancelled: 1 of 2");
    assertThat(job("retry", "a").out()).startsWith("job a is running: 0 of 2");
    assertThat(job("cancel", "a", "--json").out()).contains("\"state\" : \"CANCELLED\"");
  }

  @Test
  void anUnknownJobGetsNoHeaderButOneWithoutResultsDoes() throws Exception {
    String texts = Files.writeString(dir.resolve("in.txt"), "a\n").toString();
    CliRun unknown = new CliRun(1, "", "rhizome: no job has the id 'none' (NOT_FOUND)\n");
    existing("a", 1);

    assertThat(job("results", "none", "--csv")).isEqualTo(unknown);
    assertThat(job("results", "none", "--input", texts)).isEqualTo(unknown);
    assertThat(job("results", "a", "--csv").out()).startsWith("item,id,").hasLineCount(1);
  }
}
