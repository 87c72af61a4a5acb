// SPDX-License-Identifier: Apache-2.0
/** Runs the real code for GPUs, and a real vLLM, on a machine that has no GPU. */
@NullMarked
package io.rhizome.it.gpu;

import org.jspecify.annotations.NullMarked;
