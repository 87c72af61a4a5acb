// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStore;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Gives the nodes of real Ignite clusters new names, as a new key does. */
@Tag("slow")
final class ReplacedKeyTest extends IgniteSiteFixture {
  @Test
  void theOnlyNodeKeepsTheResultsAndCancellationsOfItsClosedStore() throws Exception {
    TestSite site = site(Duration.ofHours(1));
    site.start("a");
    JobStore before = site.store("a");
    before.add(JOB);
    finishSlice(before, 0, "before");
    before.cancel(JOB, true);
    List<JobStatus> statuses = before.statuses(before.jobs());
    site.rest();
    // A wrong clock must not delete the only copy.
    site.expired.add(JOB);

    site.replaceKey("a", "x");
    site.startUnused("x");

    JobStore after = site.store("x");
    assertThat(after.statuses(after.jobs())).isEqualTo(statuses);
    assertThat(after.results(JOB.slice(0))).isEqualTo(results(JOB.slice(0), "before"));
  }

  @Test
  void aSiteOutlastsNewKeysForItsMajorityAndRevivesNoExpiredJob() throws Exception {
    TestSite site = site(Duration.ofHours(1));
    JobStore before = startThreeNodes(site);
    finishSlice(before, 0, "before");
    Job old = new Job(JOB.spec().withId(new JobId("old")), 1, 0);
    before.add(old);
    site.stop("a");
    site.expired.add(old);
    before.remove(old);
    site.stop("b");
    site.stop("c");

    site.replaceKey("a", "x");
    site.replaceKey("b", "y");
    for (String name : List.of("x", "y", "c")) {
      site.start(name);
    }

    JobStore after = site.counting("x", "c", "x", "y");
    assertThat(after.job(JOB.id())).contains(JobStore.Entry.of(JOB));
    assertThat(after.job(old.id())).isEmpty();
    assertThat(after.results(JOB.slice(0))).isEqualTo(results(JOB.slice(0), "before"));
    try (var files = Files.walk(directory, 2)) {
      assertThat(files).noneMatch(file -> file.toString().contains("ignite-damaged"));
    }
  }
}
