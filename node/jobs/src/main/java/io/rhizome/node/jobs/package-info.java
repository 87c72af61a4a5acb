// SPDX-License-Identifier: Apache-2.0
/**
 * Durable batch jobs of a site: their values, the client interface {@link
 * io.rhizome.node.jobs.Jobs}, and the port {@link io.rhizome.node.jobs.JobStore}. Start reading at
 * {@code Jobs}.
 *
 * <p>The {@code journal} holds each job's items, forced to disk on a majority of the site before
 * the job is accepted. The store holds progress and results, and can be rebuilt from the journals;
 * {@code cluster} opens and closes it, and only {@code ignite} depends on Ignite. The package
 * {@code site} accepts and runs jobs, {@code plan} chooses sites and times, and {@code block} joins
 * small items into one request. {@code batch} connects them to clients and to the mesh.
 *
 * <p>An item may run more than once, for example after a crash. Only its first result is kept.
 */
@NullMarked
package io.rhizome.node.jobs;

import org.jspecify.annotations.NullMarked;
