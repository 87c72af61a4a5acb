// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.JobInput;
import io.rhizome.client.calls.JobUpload;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.error.ErrorTrailers;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.cli.FakeNode;
import io.rhizome.node.cli.output.ProgressBar;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.v1.JobSpec;
import java.io.ByteArrayInputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests interrupted uploads. */
class JobUploadTest {
  private static final String ITEM =
      "{\"inputs\":[{\"name\":\"x\",\"shape\":[1],\"datatype\":\"FP32\",\"data\":[1]}]}\n";
  private static final JobSpec SPEC = JobSpec.newBuilder().setId("a").setModel("digits").build();

  @TempDir Path dir;
  private final List<Long> waits = new ArrayList<>();
  private final StringWriter err = new StringWriter();
  private FakeNode node;
  private NodeClient client;
  private JobUpload upload;

  @BeforeEach
  void startANode() throws Exception {
    node = new FakeNode(dir);
    client = new NodeClient(NodeAddress.parse(node.address), Credentials.NONE);
    upload =
        new JobUpload(
            client,
            new ProgressBar(new PrintWriter(err), true),
            new CallRetries(waits::add, new PrintWriter(err)::println));
  }

  @AfterEach
  void stopTheNode() throws Exception {
    client.close();
    node.stop();
  }

  private static JobInput stdin(String text) throws Exception {
    return JobInputs.open(
        "-",
        "",
        new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)),
        ModelMetadataResponse::getDefaultInstance,
        warning -> {});
  }

  @Test
  void backsOffAndGivesUpWithoutProgress() throws Exception {
    node.jobs.fail(JobException.Code.UNAVAILABLE);

    try (JobInput input = stdin(ITEM)) {
      assertThatThrownBy(() -> upload.send(SPEC, input, true))
          .satisfies(e ->
              assertThat(Status.fromThrowable(e).getCode()).isEqualTo(Status.Code.UNAVAILABLE));
    }
    assertThat(waits).containsExactly(250L, 500L, 1_000L, 2_000L, 4_000L, 8_000L, 8_000L, 8_000L);
  }

  @Test
  void reportsAndWaitsForAStartingJobStore() throws Exception {
    CallRetries retries = new CallRetries(waits::add, new PrintWriter(err)::println);
    ServingError error = JobException.storeStarting().error();
    Exception starting =
        Status.UNAVAILABLE.withDescription(error.message()).asException(ErrorTrailers.of(error));

    for (int i = 0; i < 30; i++) {
      assertThat(retries.awaitRetry(starting)).isTrue();
    }
    assertThat(err.toString()).isEqualTo("waiting: the job store is starting\n");
    assertThat(retries.awaitRetry(Status.UNAVAILABLE.withDescription("no majority").asException()))
        .isFalse();
  }

  @Test
  void resumesAnUploadFromStandardInput() throws Exception {
    node.jobs.breakAt(3);

    try (JobInput input = stdin(ITEM.repeat(6))) {
      assertThat(upload.send(SPEC, input, true).getItems()).isEqualTo(6);
    }
    assertThat(waits).containsExactly(250L);
    assertThat(node.jobs.items("a")).hasSize(6);
    assertThat(err.toString()).contains("[" + "#".repeat(20) + "] 0 of 0 KiB");
  }

  @Test
  void theCopyOfStandardInputIsDeleted() throws Exception {
    Path copy;
    try (JobInput input = stdin(ITEM)) {
      copy = ((JobLines) input).path();
      assertThat(copy).exists();
    }
    assertThat(copy).doesNotExist();
  }

  @Test
  void itemsAreCountedInBytesOfTheInput() throws Exception {
    Path file = Files.writeString(dir.resolve("in.jsonl"), "\n" + ITEM + ITEM);
    JobLines lines = new JobLines("in.jsonl", file, false);

    try (JobInput.Items items = lines.from(1)) {
      assertThat(items.next()).isNotNull();
      assertThat(items.bytesRead()).isEqualTo(lines.bytes());
      assertThat(items.next()).isNull();
    }
  }
}
