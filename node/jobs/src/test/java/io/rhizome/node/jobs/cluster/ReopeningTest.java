// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Patience;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import java.io.ObjectInputFilter;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Closes and opens real Ignite clusters. */
@Tag("slow")
final class ReopeningTest extends IgniteSiteFixture {
  private static void finishJob(JobStore store, Job job) throws JobException {
    store.add(job);
    for (int i = 0; i < job.slices(); i++) {
      Slice slice = job.slice(i);
      SliceState mine =
          store.change(slice, SliceChange.claim("test", SliceState.NEW)).orElseThrow();
      store.storeResults(slice, results(slice, "one"));
      assertThat(store.change(slice, SliceChange.finish(mine, 1))).isPresent();
    }
  }

  private static void assertThatIsFinished(JobStore store, Job job) throws JobException {
    assertThat(store.slices(job)).extracting(SliceState::owner).containsOnly("test");
    for (int i = 0; i < job.slices(); i++) {
      assertThat(store.results(job.slice(i))).isEqualTo(results(job.slice(i), "one"));
    }
  }

  @Test
  void aNodeThatMissedAJobAndOpensFirstJoinsTheOthersWithoutAnyStoreBeingSetAside()
      throws Exception {
    TestSite site = site(Duration.ofSeconds(3));
    finishJob(startThreeNodes(site), JOB);
    site.rest();
    site.stop("a");
    site.use("b");
    Job second = new Job(JOB.spec().withId(new JobId("night-2")), 20, 2_000);
    finishJob(site.counting("b", "b", "c"), second);
    site.rest();

    site.hide("a");
    IgniteSite returned = site.startUnused("a");
    returned.use();
    Patience.await().until(() -> returned.part().group().isPresent());
    site.show("a");
    site.use("a");

    JobStore store = site.counting("a", "a", "b", "c");
    assertThatIsFinished(store, JOB);
    assertThatIsFinished(store, second);
    try (var files = Files.walk(directory, 2)) {
      assertThat(files).noneMatch(file -> file.toString().contains("ignite-"));
    }
  }

  @Test
  void opensAfterALossOfPowerHasEmptiedTheFilesThatIgniteDoesNotForce() throws Exception {
    TestSite site = site(Duration.ofSeconds(3));
    finishJob(startThreeNodes(site), JOB);
    site.rest();
    try (var files = Files.walk(directory)) {
      List<Path> unforced =
          files
              .filter(file -> file.toString().matches(".*(\\.classname0|cache_data\\.dat)"))
              .toList();
      assertThat(unforced).hasSize(3 * (2 + 4));
      for (Path file : unforced) {
        Files.write(file, new byte[0]);
      }
    }

    site.use("a");

    JobStore store = site.counting("a", "a", "b", "c");
    assertThatIsFinished(store, JOB);
    Job second = new Job(JOB.spec().withId(new JobId("night-2")), 20, 2_000);
    finishJob(store, second);
    assertThatIsFinished(store, second);
  }

  @Test
  void aClosedStoreLeavesNeitherAThreadNorAClassOfIgnite() throws Exception {
    TestSite site = site(Duration.ofSeconds(3));
    site.isolate();
    site.start("a");
    finishJob(site.store("a"), JOB);
    WeakReference<ClassLoader> loader = loaderOfIgnite();

    site.rest();

    Awaitility.await("Ignite to be unloaded")
        .atMost(Patience.LIMIT)
        .pollInterval(Duration.ofSeconds(2))
        .until(() -> {
          System.gc();
          return loader.get() == null;
        });
    assertThat(ObjectInputFilter.Config.getSerialFilter()).as("its filter").isNotNull();
    site.use("a");
    assertThatIsFinished(site.store("a"), JOB);
  }

  private static WeakReference<ClassLoader> loaderOfIgnite() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(thread -> thread.getClass().getClassLoader())
        .filter(loader -> loader != null && "jobs".equals(loader.getName()))
        .findAny()
        .map(WeakReference::new)
        .orElseThrow();
  }
}
