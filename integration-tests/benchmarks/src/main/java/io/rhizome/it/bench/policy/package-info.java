// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench policy} injects faults into real processes and checks every acknowledged
 * write and observed record. Start reading at {@link io.rhizome.it.bench.policy.PolicyBench}.
 * {@link io.rhizome.it.bench.policy.Audit} lists the invariants checked after each part. May depend
 * on the test mesh and the value types of node/policy, but not on its Raft code.
 */
@NullMarked
package io.rhizome.it.bench.policy;

import org.jspecify.annotations.NullMarked;
