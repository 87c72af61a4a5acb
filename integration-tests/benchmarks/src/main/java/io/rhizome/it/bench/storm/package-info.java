// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench storm} and {@code deploy/bench soak}: real nodes on the wide-area test bed
 * that use all features at once, under faults or for a long time.
 *
 * <p>A {@code Workload} drives a {@code StormMesh}, while a {@code Nemesis} injects the faults of a
 * {@code StormPlan}. Both write a {@code History}. {@code RecoveryChecks} ask the healed mesh, and
 * {@code HistoryChecks} read what happened before.
 *
 * <p>Depends on the harness in {@code io.rhizome.it}. Start reading at {@link
 * io.rhizome.it.bench.storm.Storm}.
 */
@NullMarked
package io.rhizome.it.bench.storm;

import org.jspecify.annotations.NullMarked;
