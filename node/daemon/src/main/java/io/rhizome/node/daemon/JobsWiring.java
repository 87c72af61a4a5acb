// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.node.jobs.batch.JobsFeature;
import io.rhizome.node.policy.sites.SitesFeature;
import java.io.IOException;

/** Wires batch jobs. */
final class JobsWiring {
  final JobsFeature jobs;

  JobsWiring(
      ClusterWiring cluster,
      PolicyWiring policy,
      ServingWiring requests,
      SitesFeature sites,
      ModelsWiring models)
      throws IOException {
    jobs =
        new JobsFeature(
            cluster.self,
            cluster.config,
            cluster.config.data().resolve("jobs"),
            cluster.state,
            cluster.membership,
            cluster.members,
            cluster.enrolled,
            cluster.tls,
            cluster.channels,
            policy.access,
            policy.routing,
            requests.serving,
            requests.served,
            requests.ingress,
            sites.accounts(),
            cluster::peerHost,
            models.placement.jobCopies(),
            models.vectors,
            cluster.loops,
            cluster.shutdown);
  }
}
