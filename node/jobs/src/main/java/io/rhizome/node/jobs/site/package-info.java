// SPDX-License-Identifier: Apache-2.0
/**
 * A node's part in the jobs of its site. {@link io.rhizome.node.jobs.site.SiteJobs} accepts them;
 * start there. {@link io.rhizome.node.jobs.site.JobRunner} claims slices and runs them if {@link
 * io.rhizome.node.jobs.site.StartConditions} allow, {@link io.rhizome.node.jobs.site.Offloader}
 * gives slices to other sites, and {@link io.rhizome.node.jobs.site.JournalReconciler} reconciles
 * journal and store after an outage. Depends on {@code journal} and the store's port.
 */
@NullMarked
package io.rhizome.node.jobs.site;

import org.jspecify.annotations.NullMarked;
