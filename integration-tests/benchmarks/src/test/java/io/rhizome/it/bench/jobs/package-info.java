// SPDX-License-Identifier: Apache-2.0
/** Tests of the calculations of {@code deploy/bench jobs}. */
@NullMarked
package io.rhizome.it.bench.jobs;

import org.jspecify.annotations.NullMarked;
