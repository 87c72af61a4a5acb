// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.tiers;

import static io.rhizome.it.bench.tiers.Tiers.CLOUD_EU;
import static io.rhizome.it.bench.tiers.Tiers.CLOUD_US;
import static io.rhizome.it.bench.tiers.Tiers.METRO;
import static io.rhizome.it.bench.tiers.Tiers.PLANT;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanSite;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.JobSite;
import io.rhizome.v1.ListJobsRequest;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Follows the guide "Edge, region and cloud" with its own policy document. It checks where work
 * runs; {@code deploy/bench tiers} measures shares, times and bills.
 */
final class TiersIT {
  /** The model that the guide binds to the zone eu. */
  private static final String MODEL = "records";

  private static final Duration RUN_TIME = Duration.ofMillis(500);
  private static final int LARGE = 480;

  @Test
  @EnabledIfSystemProperty(
      named = "rhizome.nightly",
      matches = "true",
      disabledReason = "takes minutes on an idle machine: mvn -Pnightly verify")
  void aSensorIsAnsweredWhereItStandsAndABatchGoesToTheCheapestAllowedSite() throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    try (Tiers tiers = Tiers.start(Checkout.find())) {
      try {
        liveRequestsOverflowTierByTierAndReturn(tiers);
        long storedOutside = tiers.storedBytes(CLOUD_US);
        tiers.push(MODEL, RUN_TIME);
        aDryRunShowsTheChoice(tiers);
        aSmallJobMovesNoModel(tiers);
        aLargeJobTakesTheModelToTheCloudAndOutlivesACut(tiers);
        ThreeSites.require(
            "the cloud to unload the model", () -> !tiers.sitesServing(MODEL).contains(CLOUD_EU));
        assertThat(tiers.storedBytes(CLOUD_US)).isLessThanOrEqualTo(storedOutside);
        assertThat(
                JobServiceGrpc.newBlockingStub(tiers.node(CLOUD_US).client().channel())
                    .withDeadlineAfter(Duration.ofMinutes(1))
                    .listJobs(ListJobsRequest.getDefaultInstance())
                    .getJobsList())
            .as("the parts of jobs outside the zone")
            .noneMatch(part -> part.getModel().equals(MODEL) && part.getItems() > 0);
      } catch (Throwable e) {
        System.out.println(tiers.logTails());
        throw e;
      }
    }
  }

  /**
   * The plant has room for 8 requests, and the region for 32. A slow machine may spread a volley
   * over time, so each is repeated until it has arrived at once.
   */
  private static void liveRequestsOverflowTierByTierAndReturn(Tiers tiers)
      throws IOException, InterruptedException {
    try (LiveLoad load = new LiveLoad(tiers, 1)) {
      ThreeSites.require("the plant to answer alone", () -> load.sendAtOnce(6).at(PLANT) == 6);
      ThreeSites.require(
          "the region to answer all that the plant does not",
          () -> {
            LiveLoad.Phase volley = load.sendAtOnce(32);
            return volley.at(METRO) > 0 && volley.at(PLANT) + volley.at(METRO) == 32;
          });
      ThreeSites.require("a cloud to answer", () -> load.sendAtOnce(100).inClouds() > 0);
      ThreeSites.require("the requests to return", () -> load.sendAtOnce(6).at(PLANT) == 6);
    }
  }

  private static void aDryRunShowsTheChoice(Tiers tiers) throws IOException, InterruptedException {
    PlantJob large = job(tiers, "large", LARGE, "");
    ThreeSites.require(
        "a dry run to choose the cloud in the zone",
        () -> site(large.dryRun(), CLOUD_EU).getPlanned().getItems() == LARGE);
    JobInfo choice = large.dryRun();
    assertThat(site(choice, CLOUD_US).getExcluded()).contains("zone");
    assertThat(site(choice, PLANT).getAlone().getCost()).isGreaterThan(choice.getEstimatedCost());
    // All allowed sites together need 7 s, and the other sites must first load the model.
    assertThat(job(tiers, "hasty", LARGE, "5s").dryRun().getLate()).isTrue();
  }

  private static void aSmallJobMovesNoModel(Tiers tiers) throws IOException, InterruptedException {
    PlantJob small = job(tiers, "small", 1, "");
    small.submit();
    assertThat(small.results().lost()).isZero();
    ThreeSites.require("the small job's bill", () -> small.status().getCost() > 0);
    assertThat(small.status().getSitesList())
        .allMatch(site -> site.getMovedBytes() < Tiers.MODEL_BYTES);
  }

  /** The job has hours to spare, so it waits for the cloud instead of paying more. */
  private static void aLargeJobTakesTheModelToTheCloudAndOutlivesACut(Tiers tiers)
      throws IOException, InterruptedException {
    PlantJob large = job(tiers, "june", LARGE, "6h");
    large.submit();
    large.awaitDone(LARGE / 10);
    WanSite cloud = tiers.node(CLOUD_EU).host().site();
    cloud.cut();
    ThreeSites.require(
        "the job to wait for the cloud",
        () -> large.status().getWaitingList().toString().contains("a cheaper site to return"));
    cloud.restore();

    PlantJob.Results results = large.results();
    assertThat(results.lost()).isZero();
    assertThat(results.duplicates()).isZero();
    assertThat(results.at(CLOUD_EU)).isGreaterThan(LARGE / 2);
    assertThat(results.at(CLOUD_US)).isZero();
    ThreeSites.require(
        "the cloud's items on the bill",
        () -> site(large.status(), CLOUD_EU).getItems() >= results.at(CLOUD_EU));
    assertThat(large.command("status"))
        .contains("cost ", "COMPUTE", CLOUD_EU)
        .doesNotContain("late ");
  }

  private static PlantJob job(Tiers tiers, String id, int items, String finishBy) {
    return new PlantJob(
        tiers,
        PlantJob.cheapest(tiers, MODEL, items, finishBy).spec().toBuilder().setId(id).build(),
        items);
  }

  private static JobSite site(JobInfo job, String name) {
    return job.getSitesList().stream()
        .filter(site -> site.getSite().equals(name))
        .findFirst()
        .orElseThrow();
  }
}
