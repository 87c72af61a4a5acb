// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench jobs} checks that each item gets exactly one result despite faults, and
 * measures the cost of jobs.
 *
 * <p>The nodes are real processes, called through the public gRPC API. Faults are injected
 * externally. Start reading at {@link io.rhizome.it.bench.jobs.JobsBench}, then {@link
 * io.rhizome.it.bench.jobs.NodeKillRow}.
 */
@NullMarked
package io.rhizome.it.bench.jobs;

import org.jspecify.annotations.NullMarked;
