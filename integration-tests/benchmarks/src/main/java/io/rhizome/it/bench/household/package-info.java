// SPDX-License-Identifier: Apache-2.0
/**
 * The benchmark {@code household}. Uses the harness of the integration tests. Start with {@link
 * io.rhizome.it.bench.household.HouseholdBench}.
 */
@NullMarked
package io.rhizome.it.bench.household;

import org.jspecify.annotations.NullMarked;
