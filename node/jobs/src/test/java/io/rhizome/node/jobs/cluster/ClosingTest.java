// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static io.rhizome.node.jobs.cluster.StorePhase.CLOSED;
import static io.rhizome.node.jobs.cluster.StorePhase.FROZEN;
import static io.rhizome.node.jobs.cluster.StorePhase.OPEN;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Usage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the closing and opening of a site's store in virtual time. */
@Tag("slow")
final class ClosingTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration LONG = Duration.ofMinutes(20);
  private static final Job FIRST = job("first");
  private static final Job SECOND = job("second");

  @TempDir Path directory;
  private VirtualSite site;

  private static Job job(String id) {
    return new Job(
        new JobSpec(new JobId(id), "lab", "digits", 0, 0, Duration.ofDays(1)), 20, 1_000);
  }

  @BeforeEach
  void startThreeNodes() throws IOException {
    site = new VirtualSite(directory);
    site.start("a", "b", "c");
  }

  /** Adds a job at a node, and ends it. */
  private void run(String node, Job job) throws Exception {
    JobStore store = site.open(node);
    store.add(job);
    store.cancel(job, true);
  }

  private void runAndClose() throws Exception {
    run("a", FIRST);
    site.passUntil(site::isClosed);
    site.starts = 0;
  }

  private void assertThatAllCloseWith(Job... jobs) throws IOException {
    site.pass(Duration.ofSeconds(5));
    site.passUntil(site::isClosed);
    for (String name : site.names()) {
      assertThat(site.node(name).closedJobs().orElseThrow().values())
          .as(name)
          .extracting(JobStatus::job)
          .containsExactlyInAnyOrder(jobs);
      assertThat(site.node(name).warning()).isEmpty();
      assertThat(site.node(name).summaryFault()).isEmpty();
    }
  }

  @Test
  void aSiteWithoutJobsNeverOpens() throws Exception {
    site.pass(LONG);

    assertThat(site.starts).isZero();
    assertThatAllCloseWith();
  }

  @Test
  void closesAMinuteAfterTheLastUseAndStaysClosed() throws Exception {
    run("a", FIRST);
    site.store.addToBill(FIRST, Bill.NONE.plus("north", Usage.ofTransfer(7, 0, 0.5)));
    site.pass(MINUTE.minusSeconds(10));
    site.node("c").use();
    site.pass(MINUTE.minusSeconds(1));
    assertThat(site.names()).allMatch(name -> site.storeAt(name).isPresent());

    site.pass(Duration.ofSeconds(5));
    assertThat(site.isClosed()).isTrue();
    site.pass(LONG);

    assertThat(site.starts).isEqualTo(3);
    assertThat(site.node("b").closedJobs().orElseThrow().values())
        .containsExactlyElementsOf(site.store.statuses(site.store.jobs()));
  }

  @Test
  void anyNodeOpensAllAndListsTheJobsMeanwhile() throws Exception {
    runAndClose();

    site.node("c").use();
    while (site.storeAt("c").isEmpty()) {
      assertThat(site.node("c").isOpening()).isTrue();
      assertThat(site.node("c").closedJobs()).isPresent();
      assertThat(site.node("c").warning()).isEmpty();
      site.step();
    }
    run("c", SECOND);

    assertThatAllCloseWith(FIRST, SECOND);
    assertThat(site.starts).isEqualTo(3);
  }

  @Test
  void staysOpenWhileAJobRunsOrReplicasMoveOrOneNodeUsesTheStore() throws Exception {
    site.open("a").add(FIRST);
    site.pass(LONG);
    site.rebalancing = true;
    site.store.cancel(FIRST, true);
    site.pass(LONG);
    site.busy.add("b");
    site.rebalancing = false;
    site.pass(LONG);
    assertThat(site.names()).allMatch(name -> site.storeAt(name).isPresent());

    site.busy.clear();
    assertThatAllCloseWith(FIRST);
    assertThat(site.starts).isEqualTo(3);
  }

  @Test
  void aSubmissionAtAnyStepOfTheClosingIsKept() throws Exception {
    List<Job> jobs = new ArrayList<>(List.of(FIRST));
    run("a", FIRST);
    for (int steps = 0; steps < 4; steps++) {
      for (String name : site.names()) {
        site.passUntil(() -> !site.phases().contains(OPEN));
        site.pass(VirtualSite.STEP.multipliedBy(steps));
        jobs.add(job(name + steps));
        run(name, job(name + steps));
        assertThat(site.summaryFile(name)).doesNotExist();
      }
    }

    assertThatAllCloseWith(jobs.toArray(Job[]::new));
  }

  @Test
  void nodesThatRestartWithAClosedStoreKeepItClosed() throws Exception {
    runAndClose();

    site.crash("b");
    site.pass(MINUTE);
    site.start("b");
    site.pass(LONG);
    site.names().forEach(site::crash);
    site.start("a");
    site.pass(LONG);
    site.start("b");
    site.pass(MINUTE);
    site.start("c");
    site.pass(LONG);

    assertThat(site.starts).isZero();
    assertThatAllCloseWith(FIRST);
  }

  @Test
  void nodesThatCrashWithAnOpenStoreOpenItAgain() throws Exception {
    runAndClose();
    site.open("a").cancel(FIRST, false);

    site.names().forEach(site::crash);
    site.start("a", "b", "c");
    site.pass(LONG);

    assertThat(site.phases()).containsOnly(OPEN);
  }

  @Test
  void aNodeThatCrashesWhileFrozenClosesWithTheOthers() throws Exception {
    run("a", FIRST);
    site.passUntil(() -> site.node("b").part().phase() == FROZEN);

    site.crash("b");
    site.start("b");

    assertThatAllCloseWith(FIRST);
  }

  @Test
  void aNodeThatIsCutOffDuringTheClosingCatchesUp() throws Exception {
    run("a", FIRST);
    site.passUntil(() -> site.phases().contains(FROZEN));

    site.cut.add("c");
    site.pass(LONG);
    assertThat(site.phases()).containsExactly(CLOSED, CLOSED, OPEN);
    assertThat(site.node("c").warning()).isPresent();
    site.cut.clear();

    assertThatAllCloseWith(FIRST);
    assertThat(site.baseline()).containsExactly("a", "b", "c");
  }

  @Test
  void aClosedStoreWarnsAfterAMinuteWithoutItsMajority() throws Exception {
    runAndClose();
    site.names().forEach(site::crash);
    site.start("a");
    IgniteSite node = site.node("a");

    for (int outage = 0; outage < 2; outage++) {
      site.pass(MINUTE);
      assertThat(node.warning()).isEmpty();
      site.step();
      assertThat(node.warning().orElseThrow().message()).contains("1 of 3");
      assertThat(node.warning().orElseThrow().remedy())
          .contains("start the absent ones", "Rebuilding the store");
      assertThat(node.closedJobs()).isPresent();

      site.start("b");
      site.step();
      assertThat(node.warning()).isEmpty();
      site.crash("b");
    }
    assertThat(site.starts).isZero();
  }

  @Test
  void aMinorityReportsAProblemAtOnceIfItIsToOpen() throws Exception {
    runAndClose();
    site.cut.add("c");
    site.pass(Duration.ofSeconds(5));
    assertThat(site.node("c").closedJobs()).isPresent();
    assertThat(site.node("c").warning()).isEmpty();

    site.node("c").use();
    site.pass(Duration.ofSeconds(5));

    assertThat(site.node("c").isOpening()).isFalse();
    assertThat(site.node("c").warning().map(StoreFault::message))
        .hasValueSatisfying(text -> assertThat(text).contains("waits for more"));
  }

  @Test
  void aNodeThatMissedAJobOpensTheStoreWhenItReturns() throws Exception {
    runAndClose();
    site.crash("c");
    run("a", SECOND);
    assertThatAllCloseWith(FIRST, SECOND);

    site.start("c");

    assertThatAllCloseWith(FIRST, SECOND);
  }

  @Test
  void aClosedStoreFollowsNodesThatRetireAndJoin() throws Exception {
    runAndClose();

    site.crash("a");
    site.pass(VirtualSite.GONE.plusSeconds(10));
    assertThat(site.baseline()).containsExactly("b", "c");
    assertThatAllCloseWith(FIRST);
    site.crash("b");
    site.pass(LONG);
    assertThat(site.starts).as("a site of two needs no majority").isEqualTo(2);
    assertThat(site.node("c").warning()).isEmpty();
    site.start("d");

    assertThatAllCloseWith(FIRST);
    assertThat(site.baseline()).containsExactly("c", "d");
  }

  @Test
  void staysOpenUntilEachNodeCanWriteItsSummary() throws Exception {
    run("a", FIRST);
    site.pass(Duration.ofSeconds(10));
    Path obstacle =
        Files.createDirectories(site.summaryFile("b").resolveSibling(".summary.tmp/full"));

    site.pass(Duration.ofMinutes(5));
    assertThat(site.phases()).doesNotContain(CLOSED);
    assertThat(site.node("a").summaryFault()).isEmpty();
    assertThat(site.node("b").summaryFault())
        .hasValueSatisfying(text -> assertThat(text).contains(".summary.tmp"));
    Files.delete(obstacle);

    assertThatAllCloseWith(FIRST);
    assertThat(site.starts).isEqualTo(3);
  }

  @Test
  void anUnwrittenSummaryIsNoFaultWhileAJobKeepsTheStoreOpen() throws Exception {
    run("a", FIRST);
    site.pass(Duration.ofSeconds(10));
    Files.createDirectories(site.summaryFile("b").resolveSibling(".summary.tmp/full"));
    site.passUntil(() -> site.node("b").summaryFault().isPresent());

    site.open("a").add(SECOND);
    site.pass(Duration.ofMinutes(3));

    assertThat(site.node("b").summaryFault()).isEmpty();
  }

  @Test
  void aStoreThatCannotOpenIsAProblemUntilItCan() throws Exception {
    runAndClose();
    Path obstacle = Files.createDirectory(directory.resolve("b/probe"));

    site.node("b").use();
    site.pass(Duration.ofSeconds(5));
    assertThat(site.node("b").warning().map(StoreFault::message))
        .hasValueSatisfying(text -> assertThat(text).contains("cannot be written"));
    assertThat(site.node("b").closedJobs()).as("its peers may change the jobs").isEmpty();
    Files.delete(obstacle);

    assertThatAllCloseWith(FIRST);
  }

  @Test
  void aLoneNodeThatCannotOpenItsStoreListsItsJobsUntilAPeerAppears() throws Exception {
    site.crash("b");
    site.crash("c");
    runAndClose();
    Files.createDirectory(directory.resolve("a/probe"));
    IgniteSite node = site.node("a");

    node.use();
    site.pass(MINUTE.multipliedBy(2));
    assertThat(node.closedJobs().orElseThrow()).containsOnlyKeys(FIRST.id());
    assertThat(node.isOpening()).isFalse();
    assertThat(node.warning().map(StoreFault::message))
        .hasValueSatisfying(text -> assertThat(text).contains("cannot be written"));

    site.start("b");
    site.step();
    assertThat(node.closedJobs()).isEmpty();
  }

  @Test
  void aDamagedSummaryOpensTheStore() throws Exception {
    runAndClose();
    site.crash("b");
    byte[] summary = Files.readAllBytes(site.summaryFile("b"));
    summary[summary.length - 1]++;
    Files.write(site.summaryFile("b"), summary);

    site.start("b");

    assertThatAllCloseWith(FIRST);
    assertThat(site.starts).isEqualTo(3);
  }

  @Test
  void allSummariesEndUpCompleteAfterRandomJobsCrashesAndCuts() throws Exception {
    Random random = new Random(1);
    List<Job> jobs = new ArrayList<>(List.of(FIRST));
    runAndClose();
    for (int i = 0; i < 60; i++) {
      String name = List.of("a", "b", "c").get(random.nextInt(3));
      site.passUntil(() -> !site.phases().contains(OPEN));
      site.pass(VirtualSite.STEP.multipliedBy(random.nextInt(4)));
      if (random.nextBoolean()) {
        site.cut.add(name);
      } else {
        site.crash(name);
      }
      site.pass(Duration.ofSeconds(random.nextInt(random.nextBoolean() ? 3 : 500)));
      if (random.nextBoolean()) {
        jobs.add(job("job-" + i));
        run(name.equals("a") ? "b" : "a", job("job-" + i));
        site.pass(Duration.ofSeconds(random.nextInt(400)));
      }
      if (!site.cut.remove(name)) {
        site.start(name);
      }
      site.pass(Duration.ofSeconds(5));
    }

    assertThatAllCloseWith(jobs.toArray(Job[]::new));
  }
}
