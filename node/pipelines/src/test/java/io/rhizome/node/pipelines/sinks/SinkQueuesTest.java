// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.resources.BacklogLosses;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.v1.Backlog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SinkQueuesTest {
  /** The secrets are missing, so no result is sent. */
  private static final String UNNAMED = "{'webhook':'http://127.0.0.1:1/a','tokenSecret':'s'}";

  private static final String NAMED =
      "{'name':'a','webhook':'http://127.0.0.1:1/a','tokenSecret':'s'}";
  private static final String OTHER =
      "{'name':'b','webhook':'http://127.0.0.1:1/b','tokenSecret':'s'}";

  @TempDir Path data;
  private SetAsideQueues setAside;

  private static PipelineSpec door(String... sinks) {
    String body =
        "{'source':{'file':'a.mkv'},'steps':[{'model':'m'}],'sinks':[%s]}"
            .formatted(String.join(",", sinks));
    return BacklogLosses.parse("door", body.replace('\'', '"')).orElseThrow();
  }

  private SinkQueues queues(PipelineSpec spec) {
    NodeSecrets secrets = new NodeSecrets(data, Map.of(), DiskSeal.NONE);
    return new SinkQueues(spec, data.resolve("pipelines/door"), TestOutlets.with(secrets));
  }

  /** Follows a new document, and returns the size of each sink's queue. */
  private List<Long> apply(PipelineSpec spec) throws IOException {
    try (SinkQueues queues = queues(spec)) {
      queues.recover();
      setAside.scan(List.of(spec));
      return queues.list().stream().map(SinkQueue::size).toList();
    }
  }

  @BeforeEach
  void queueTwoResults() throws IOException {
    setAside = new SetAsideQueues(data.resolve("pipelines"));
    byte[] result = "{\"id\":\"1\"}".getBytes(StandardCharsets.UTF_8);
    try (SinkQueues queues = queues(door(UNNAMED))) {
      queues.openAll().get(0).appendAll(List.of(result, result));
    }
  }

  @Test
  void aSinkKeepsItsResultsWhenItGetsAName() throws IOException {
    assertThat(apply(door(OTHER, NAMED))).containsExactly(0L, 2L);
    assertThat(setAside.list()).isEmpty();
  }

  @Test
  void theResultsOfARemovedSinkAreSetAsideUntilItReturns() throws IOException {
    assertThat(apply(door(OTHER))).containsExactly(0L);
    assertThat(setAside.list()).extracting(Backlog::getSink).containsExactly("sink");

    setAside.scan(List.of());
    assertThat(setAside.list()).extracting(Backlog::getResults).containsExactly(2L);
    assertThat(data.resolve("pipelines/door/b")).as("an empty queue").doesNotExist();

    assertThat(apply(door(UNNAMED))).containsExactly(2L);
    assertThat(setAside.list()).isEmpty();
  }

  @Test
  void discardedResultsDoNotReturn() throws IOException {
    setAside.scan(List.of());
    setAside.discard(setAside.list().get(0));

    assertThat(setAside.list()).isEmpty();
    assertThat(apply(door(UNNAMED))).containsExactly(0L);
  }
}
