// SPDX-License-Identifier: Apache-2.0
/**
 * Durable batch jobs of a site. Start reading at {@link io.rhizome.node.jobs.Jobs}, the client
 * interface, which {@link io.rhizome.node.jobs.SiteJobs} implements.
 *
 * <p>The {@link io.rhizome.node.jobs.Journal} holds each job's items, forced to disk on a majority
 * of the site before acceptance. The {@link io.rhizome.node.jobs.JobStore} holds progress and
 * results, and can be rebuilt from the journals. {@link io.rhizome.node.jobs.JobRunner} claims
 * slices ({@link io.rhizome.node.jobs.SliceState}) and runs them if {@link
 * io.rhizome.node.jobs.StartConditions} allow. {@link io.rhizome.node.jobs.JournalReconciler}
 * reconciles journal and store after an outage. Only {@code jobs.ignite} depends on Ignite.
 *
 * <p>An item may run more than once, for example after a crash. Only its first result is kept.
 */
@NullMarked
package io.rhizome.node.jobs;

import org.jspecify.annotations.NullMarked;
