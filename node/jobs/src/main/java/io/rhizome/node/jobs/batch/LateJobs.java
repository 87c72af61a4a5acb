// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.jobs.JobId;
import java.util.List;
import java.util.Optional;

/** Reports the late jobs of a site as one problem, however many jobs and nodes the site has. */
final class LateJobs {
  private LateJobs() {}

  /**
   * Returns the problem, if any job is late.
   *
   * @param site empty for a node without a site, which then is the problem's subject
   * @param late the most urgent first
   */
  static Optional<Problem> problem(String site, List<JobId> late) {
    if (late.isEmpty()) {
      return Optional.empty();
    }
    String first = late.get(0).name();
    String jobs = late.size() == 1 ? first : "%s and %d more".formatted(first, late.size() - 1);
    String at = site.isEmpty() ? "" : " at site " + site;
    return Optional.of(
        ProblemKind.JOB_LATE.of(
            site,
            site,
            "job %s%s will not finish in time".formatted(jobs, at),
            "run `rhizome job status %s`%s for each site's estimate; add nodes, allow more sites, or cancel a job"
                .formatted(first, at)));
  }
}
