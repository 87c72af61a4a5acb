// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.SliceState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.ignite.IgniteState;
import org.apache.ignite.Ignition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests nodes whose stores changed independently and then join one site. */
@Tag("slow")
final class DivergedStoresTest extends IgniteSiteFixture {
  @Test
  void twoClustersMergeAndKeepAllResults() throws Exception {
    TestSite site = site(Duration.ofSeconds(3));
    site.hide("b");
    site.start("a");
    site.start("b");
    JobStore one = site.store("a");
    JobStore two = site.store("b");
    one.add(JOB);
    two.add(JOB);
    finishSlice(one, 0, "by a");
    finishSlice(two, 0, "by b");
    finishSlice(two, 1, "by b");
    site.show("b");
    JobStore both = site.counting("b", "a", "b");
    awaitSliceDone(both, 1);
    assertThat(both.results(JOB.slice(0))).isEqualTo(results(JOB.slice(0), "by a"));
    assertThat(both.results(JOB.slice(1))).isEqualTo(results(JOB.slice(1), "by b"));
    assertThat(site.store("a").slices(JOB).get(1).phase()).isEqualTo(SliceState.Phase.DONE);
  }

  @Test
  void setsAsideADivergedStoreAndMigratesItsResults() throws Exception {
    TestSite site = site(Duration.ofSeconds(3));
    site.start("a");
    site.store("a").add(JOB);
    site.start("b");
    site.counting("b", "a", "b");
    site.stop("a");
    finishSlice(site.counting("b", "b"), 1, "by b");
    site.stop("b");
    site.start("a");
    finishSlice(site.counting("a", "a"), 2, "by a");
    site.start("b");
    JobStore both = site.counting("b", "a", "b");
    awaitSliceDone(both, 1);
    assertThat(both.results(JOB.slice(1))).isEqualTo(results(JOB.slice(1), "by b"));
    assertThat(both.results(JOB.slice(2))).isEqualTo(results(JOB.slice(2), "by a"));
    assertThatAStoreWasSetAsideAt("b");
  }

  /** After a power failure, the last cluster metadata change may be on one disk only. */
  @Test
  void aNodeWithAnUnreplicatedClusterChangeRejoins() throws Exception {
    TestSite site = site(Duration.ofHours(1));
    finishSlice(startThreeNodes(site), 0, "by all");
    site.stop("b");
    site.stop("c");
    Ignition.ignite("a").cluster().tag("said-last");
    // Ignite writes the change asynchronously, and loses it if stopped earlier.
    Awaitility.await().ignoreExceptions().until(() -> isLogged("a", "said-last"));
    site.stop("a");
    site.start("b");
    site.start("c");
    finishSlice(site.store("b"), 1, "without a");
    site.start("a");
    JobStore all = site.counting("a", "a", "b", "c");
    assertThat(all.results(JOB.slice(0))).isEqualTo(results(JOB.slice(0), "by all"));
    assertThat(all.results(JOB.slice(1))).isEqualTo(results(JOB.slice(1), "without a"));
    assertThatAStoreWasSetAsideAt("a");
  }

  /** A crash or a full disk during the first join leaves a store with a baseline but no caches. */
  @Test
  void siteRecoversIfAStoreWithoutCachesStartsFirst() throws Exception {
    TestSite site = site(Duration.ofHours(1));
    try (Cluster founder = site.startUnmanaged("a")) {
      founder.activate();
      site.startUnmanaged("b", "a").close();
      Site alone = new Site(1, founder.status().counted(), founder.status().counted());
      JobStore store = founder.store(() -> alone);
      store.add(JOB);
      finishSlice(store, 0, "by a");
    }

    site.start("b");
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> Ignition.state("b") == IgniteState.STARTED);
    site.start("a");

    JobStore both = site.counting("b", "a", "b");
    awaitSliceDone(both, 0);
    assertThat(both.results(JOB.slice(0))).isEqualTo(results(JOB.slice(0), "by a"));
  }

  private static void awaitSliceDone(JobStore store, int number) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> store.slices(JOB).get(number).phase() == SliceState.Phase.DONE);
  }

  /** Returns whether a node's write-ahead log contains the text. */
  private boolean isLogged(String node, String word) throws IOException {
    try (var files = Files.walk(directory.resolve(node).resolve("ignite").resolve("wal"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(word)) {
          return true;
        }
      }
    }
    return false;
  }

  private void assertThatAStoreWasSetAsideAt(String node) throws IOException {
    try (var files = Files.list(directory.resolve(node))) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .anyMatch(name -> name.startsWith("ignite-aside-"));
    }
  }
}
