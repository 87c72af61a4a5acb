// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** A site of embedded Ignite nodes, and a job to store in it. */
abstract class IgniteSiteFixture {
  static final Job JOB =
      new Job(
          new JobSpec(new JobId("night-1"), "lab", "digits", 0, 0, Duration.ofDays(1)), 86, 1_000);

  @TempDir Path directory;
  private @Nullable TestSite opened;

  /** Creates a site that drops absent nodes from its baseline after the given time. */
  TestSite site(Duration gone) {
    TestSite site = new TestSite(directory, gone);
    opened = site;
    return site;
  }

  @AfterEach
  void end() {
    if (opened != null) {
      opened.close();
    }
  }

  /** Starts a, b and c, which all store the job. Returns the store of c. */
  static JobStore startThreeNodes(TestSite site) throws Exception {
    site.start("a");
    site.store("a").add(JOB);
    site.start("b");
    site.counting("b", "a", "b");
    site.start("c");
    return site.counting("c", "a", "b", "c");
  }

  static void finishSlice(JobStore store, int number, String value) throws JobException {
    Slice slice = JOB.slice(number);
    SliceState seen = store.slices(JOB).get(number);
    SliceState mine = store.change(slice, SliceChange.claim("test", seen)).orElseThrow();
    store.storeResults(slice, results(slice, value));
    assertThat(store.change(slice, SliceChange.finish(mine, 1))).isPresent();
  }

  static List<ItemResult> results(Slice slice, String value) {
    List<ItemResult> results = new ArrayList<>();
    for (int i = 0; i < slice.count(); i++) {
      ItemResult.Kind kind = i == 0 ? ItemResult.Kind.ERROR : ItemResult.Kind.ANSWER;
      results.add(
          new ItemResult(slice.first() + i, kind, (value + i).getBytes(StandardCharsets.UTF_8)));
    }
    return results;
  }
}
