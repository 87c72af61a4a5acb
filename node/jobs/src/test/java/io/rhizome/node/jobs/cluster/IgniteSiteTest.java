// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.apache.ignite.Ignition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class IgniteSiteTest extends IgniteSiteFixture {
  @Test
  void aSiteOfOneKeepsEachResultOnceAndFindsAllAfterARestart() throws Exception {
    TestSite site = site(Duration.ofSeconds(3));
    site.start("a");
    JobStore store = site.store("a");
    assertThat(store.site().present()).containsExactly("a");
    assertThat(store.add(JOB)).isTrue();
    assertThat(store.add(JOB)).as("sent again").isFalse();
    Job other = new Job(JOB.spec(), 87, 1_000);
    assertThatThrownBy(() -> store.add(other))
        .isInstanceOf(JobException.class)
        .hasMessageContaining("another job is called night-1");
    Slice last = JOB.slice(5);
    SliceState seen = store.slices(JOB).get(5);
    SliceState mine = store.change(last, SliceChange.claim("a", seen)).orElseThrow();
    assertThat(store.change(last, SliceChange.claim("b", seen))).isEmpty();
    store.storeResults(last, results(last, "first"));
    store.storeResults(last, results(last, "second"));
    assertThat(store.change(last, SliceChange.finish(mine, 1))).isPresent();
    site.stop("a");

    site.start("a");
    JobStore again = site.store("a");
    assertThat(again.jobs()).containsExactly(new JobStore.Entry(JOB, false, 0));
    assertThat(again.results(last)).isEqualTo(results(last, "first"));
    assertThat(again.slices(JOB).get(5).phase()).isEqualTo(SliceState.Phase.DONE);
    JobSpec spec = new JobSpec(new JobId("big"), "lab", "digits", 0, 0, Duration.ofHours(1));
    Job big = new Job(spec, 40_000, 1_000);
    assertThat(again.slices(List.of(big, JOB)))
        .satisfiesExactly(
            states -> assertThat(states).hasSize(big.slices()).containsOnly(SliceState.NEW),
            states -> assertThat(states.get(5).phase()).isEqualTo(SliceState.Phase.DONE));
    again.cancel(JOB, true);
    assertThat(again.jobs()).containsExactly(new JobStore.Entry(JOB, true, 0));
    again.dropFailed(last);
    assertThat(again.results(last)).isEqualTo(results(last, "first").subList(1, last.count()));
    again.remove(JOB);
    assertThat(again.jobs()).isEmpty();
    assertThat(again.results(last)).isEmpty();
  }

  @Test
  void keepsTheEnvironmentOutOfTheStore() throws Exception {
    TestSite site = site(Duration.ofSeconds(3));
    site.start("a");
    site.store("a");

    assertThat(Ignition.ignite("a").cluster().currentBaselineTopology())
        .singleElement()
        .satisfies(node ->
            assertThat(node.attributes().keySet())
                .doesNotContain("java.home")
                .doesNotContainAnyElementsOf(System.getenv().keySet()));
    assertThat(Ignition.ignite("a").cluster().localNode().attributes())
        .containsEntry("org.apache.ignite.jvm.args", "");
    site.stop("a");
    assertThat(new StoreFiles(directory.resolve("a")).needsRebuild()).isFalse();
  }

  @Test
  void rebuildsTheStoreOnRequestAndKeepsItsResults() throws Exception {
    TestSite site = site(Duration.ofSeconds(3));
    site.start("a");
    site.store("a").add(JOB);
    finishSlice(site.store("a"), 0, "before");
    site.stop("a");
    Path leftover = Files.createFile(directory.resolve("a/ignite/db/leftover"));
    Path request = Files.createFile(directory.resolve("a/rebuild"));

    site.start("a");

    JobStore rebuilt = site.store("a");
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> rebuilt.slices(JOB).get(0).phase() == SliceState.Phase.DONE);
    assertThat(rebuilt.results(JOB.slice(0))).isEqualTo(results(JOB.slice(0), "before"));
    assertThat(leftover).doesNotExist();
    assertThat(request).doesNotExist();
  }

  @Test
  void growsToFiveAndBackToOneWithoutLosingAnything() throws Exception {
    TestSite site = site(Duration.ofSeconds(3));
    site.start("a");
    JobStore first = site.store("a");
    first.add(JOB);
    finishSlice(first, 0, "one");
    site.start("b");
    finishSlice(site.counting("b", "a", "b"), 1, "two");
    site.start("c");
    finishSlice(site.counting("c", "a", "b", "c"), 2, "three");
    site.start("d");
    site.start("e");
    finishSlice(site.counting("e", "a", "b", "c", "d", "e"), 3, "five");
    site.stop("a");
    finishSlice(site.counting("b", "b", "c", "d", "e"), 4, "without a");
    site.stop("c");
    site.counting("b", "b", "d", "e");
    site.stop("e");
    site.counting("b", "b", "d");
    site.stop("d");
    JobStore last = site.counting("b", "b");
    finishSlice(last, 5, "alone");
    assertThat(last.slices(JOB)).extracting(SliceState::phase).containsOnly(SliceState.Phase.DONE);
    List<String> values = List.of("one", "two", "three", "five", "without a", "alone");
    for (int i = 0; i < values.size(); i++) {
      assertThat(last.results(JOB.slice(i))).isEqualTo(results(JOB.slice(i), values.get(i)));
    }
  }

  @Test
  void listsEveryJobWhileNodesJoin() throws Exception {
    TestSite site = site(Duration.ofHours(1));
    site.start("a");
    JobStore store = site.store("a");
    int count = 64;
    for (int i = 0; i < count; i++) {
      JobSpec spec = new JobSpec(new JobId("job-" + i), "lab", "digits", 0, 0, Duration.ofDays(1));
      store.add(new Job(spec, 1, 1_000));
    }
    List<JobStore> stores = new CopyOnWriteArrayList<>(List.of(store));
    FutureTask<JobStore> joins =
        new FutureTask<>(() -> {
          site.start("b");
          stores.add(site.store("b"));
          site.counting("b", "a", "b");
          site.start("c");
          stores.add(site.store("c"));
          return site.counting("c", "a", "b", "c");
        });
    new Thread(joins).start();

    Set<Integer> sizes = new HashSet<>();
    Awaitility.await()
        .atMost(Duration.ofMinutes(5))
        .pollInterval(Duration.ofMillis(1))
        .ignoreException(JobException.class)
        .until(() -> {
          for (JobStore each : stores) {
            sizes.add(each.jobs().size());
          }
          return joins.isDone();
        });

    assertThat(joins.get().jobs()).hasSize(count);
    assertThat(sizes).containsExactly(count);
  }

  @Test
  void entriesOfANewerReleaseDoNotBreakListing() throws Exception {
    TestSite site = site(Duration.ofSeconds(3));
    site.start("a");
    JobStore store = site.store("a");
    store.add(JOB);
    byte[] newer = {9, 1, 2};
    Ignition.ignite("a").<String, byte[]>cache("jobs").put("june", newer);
    Ignition.ignite("a").<String, byte[]>cache("slices").put("night-1/0", newer);

    assertThat(store.jobs()).extracting(JobStore.Entry::job).containsExactly(JOB);
    assertThat(store.unread()).containsExactly(new JobId("june"));
    assertThat(store.slices(JOB)).startsWith(SliceState.UNREAD, SliceState.NEW);
    assertThatThrownBy(() -> store.job(new JobId("june")))
        .isInstanceOf(JobException.class)
        .hasMessageContaining("ask a node of that release");
    assertThatThrownBy(() -> store.change(JOB.slice(0), SliceChange.claim("a", SliceState.UNREAD)))
        .isInstanceOf(JobException.class);
    assertThat(Ignition.ignite("a").<String, byte[]>cache("slices").get("night-1/0"))
        .isEqualTo(newer);
  }

  @Test
  void aMinorityOfThreeWritesNothing() throws Exception {
    TestSite site = site(Duration.ofHours(1));
    var _ = startThreeNodes(site);
    site.stop("a");
    site.stop("b");
    JobStore left = site.store("c");
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> left.site().present().size() == 1);
    assertThatThrownBy(() -> left.change(JOB.slice(0), SliceChange.claim("c", SliceState.NEW)))
        .isInstanceOf(JobException.class)
        .hasMessageContaining("only 1 of the site's 3 nodes");
    site.start("a");
    finishSlice(site.store("a"), 0, "again");
  }
}
