// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench upkeep}: real packages are upgraded on the wide-area test bed, under load.
 *
 * <p>Depends on {@code io.rhizome.it.wan} and on the clients of {@code io.rhizome.it.bench.wan}.
 * Start reading at {@link io.rhizome.it.bench.upkeep.UpkeepBench}.
 */
@NullMarked
package io.rhizome.it.bench.upkeep;

import org.jspecify.annotations.NullMarked;
