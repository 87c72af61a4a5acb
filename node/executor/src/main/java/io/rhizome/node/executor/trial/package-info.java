// SPDX-License-Identifier: Apache-2.0
/**
 * Tries each model format on each GPU, and compares the answers and the speed with the CPU's. Start
 * reading at {@link io.rhizome.node.executor.trial.GpuTrial}. Only the command line uses it.
 */
@NullMarked
package io.rhizome.node.executor.trial;

import org.jspecify.annotations.NullMarked;
