// SPDX-License-Identifier: Apache-2.0
/**
 * {@code rhizome gpu}: installs the libraries for this machine's GPUs, and tries them. Start
 * reading at {@code GpuSetupCommand}, which asks {@code SetupPlan} what to install.
 */
@NullMarked
package io.rhizome.node.cli.local.gpu;

import org.jspecify.annotations.NullMarked;
