// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.grpc.stub.StreamObserver;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.cluster.IgniteSite;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.v1.GetStoredJobsRequest;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobStoreServiceGrpc;
import io.rhizome.v1.StoredJobs;
import java.util.Comparator;
import java.util.List;

/** {@code rhizome.v1.JobStoreService}. Its calls block. */
final class JobStoreService extends JobStoreServiceGrpc.JobStoreServiceImplBase {
  /** As many as a person reads in a refusal. */
  private static final int MAX_NAMED = 20;

  private final Jobs jobs;
  private final Journal journal;
  private final IgniteSite site;

  JobStoreService(Jobs jobs, Journal journal, IgniteSite site) {
    this.jobs = jobs;
    this.journal = journal;
    this.site = site;
  }

  @Override
  public void getStoredJobs(GetStoredJobsRequest request, StreamObserver<StoredJobs> observer) {
    StoredJobs.Builder answer = StoredJobs.newBuilder().setOpening(site.isOpening());
    List<JobInfo> all;
    try {
      all =
          jobs.list().stream()
              .filter(this::isWanted)
              .sorted(Comparator.comparing(JobStatus::state))
              .map(JobMessages::info)
              .toList();
    } catch (JobException e) {
      answer.setFault(String.valueOf(e.getMessage()));
      all = journal.entries().stream().map(JobStoreService::infoWithoutState).toList();
    }
    all.stream().limit(MAX_NAMED).forEach(answer::addJobs);
    observer.onNext(
        answer
            .setMoreJobs(all.size() - answer.getJobsCount())
            .addAllOtherHolders(site.otherHolders())
            .build());
    observer.onCompleted();
  }

  /** The journal drops another site's part once that site has its results, or has cancelled it. */
  private boolean isWanted(JobStatus status) {
    boolean dropped =
        !status.job().spec().source().site().isEmpty()
            && journal.entry(status.job().id()).isEmpty();
    return !dropped && (status.state() != JobStatus.State.CANCELLED || status.done() > 0);
  }

  private static JobInfo infoWithoutState(JournalEntry entry) {
    return JobInfo.newBuilder()
        .setId(entry.job().id().name())
        .setTenant(entry.job().spec().tenant())
        .setItems(entry.job().items())
        .build();
  }
}
