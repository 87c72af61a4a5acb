// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.site.Offloader;
import io.rhizome.node.jobs.site.StartConditions;
import io.rhizome.node.models.placement.JobCopies;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Request;
import java.util.Optional;
import java.util.SortedSet;

/**
 * Keeps the items of a job within this site if the site was chosen for its price, and has placement
 * bring the job's model here. Thread-safe; does not block.
 */
final class SiteBoundJobs implements StartConditions {
  private final Offloader offloader;
  private final MeshMarket market;
  private final JobCopies copies;

  SiteBoundJobs(Offloader offloader, MeshMarket market, JobCopies copies) {
    this.offloader = offloader;
    this.market = market;
    this.copies = copies;
  }

  /** A job is not kept if its model cannot come here, as after a change of policy. */
  private boolean isKept(JobSpec spec) {
    if (!offloader.keepsInSite(spec.id())) {
      return false;
    }
    SiteSurvey survey = market.survey(spec);
    return !survey.serving(market.home()).isEmpty()
        || (survey.isCurrent() && copies.denialReason(survey.key().model()).isEmpty());
  }

  @Override
  public Optional<String> whyNot(Job job) {
    return isKept(job.spec()) && market.survey(job.spec()).serving(market.home()).isEmpty()
        ? Optional.of("it waits until placement has loaded the model at this site")
        : Optional.empty();
  }

  /** Returns the holders at other sites if the job is kept here. */
  Optional<SortedSet<NodeId>> avoided(JobSpec spec, Request request, ClusterView view) {
    if (!isKept(spec)) {
      return Optional.empty();
    }
    SortedSet<NodeId> others = view.holders(request.model()).all(request.version());
    others.removeIf(
        id -> view.node(id).filter(node -> node.place().site().equals(market.home())).isPresent());
    return Optional.of(others);
  }

  /** Tells placement which versions the kept jobs need. Call about once a second. */
  void reportDemand() {
    copies.setNeeded(
        offloader.keptInSite().stream()
            .map(job -> market.survey(job.spec()).key())
            .filter(key -> key.version() > 0)
            .distinct()
            .sorted()
            .toList());
  }
}
