// SPDX-License-Identifier: Apache-2.0
/**
 * Batch jobs: their gRPC service and routes, and the adapters with which the other packages of jobs
 * reach the peers of the site and other sites, and run items as requests. Start reading at {@link
 * io.rhizome.node.jobs.batch.JobsFeature}.
 *
 * <p>A job item: {@code JobService} -> {@code TenantJobs} -> {@code SiteJobs} -> {@code
 * JobAcceptor} -> {@code MajorityReplicator} -> the {@code Journal} of a majority; later {@code
 * JobRunner} -> {@code SliceRun} -> {@code InferenceItemRunner} -> {@code Ingress} -> {@code
 * Serving}; {@code SliceRun} then stores the result from {@code ResultWriter} in the {@code
 * JobStore}.
 */
@NullMarked
package io.rhizome.node.jobs.batch;

import org.jspecify.annotations.NullMarked;
