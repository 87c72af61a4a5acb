// SPDX-License-Identifier: Apache-2.0
/**
 * The devices that models run on: the CPU and GPUs. Start reading at {@link
 * io.rhizome.node.executor.devices.DeviceChoice}, which decides where a model runs, and at {@link
 * io.rhizome.node.executor.devices.GpuMonitor}, which finds the GPUs. Depends on the JDK only.
 */
@NullMarked
package io.rhizome.node.executor.devices;

import org.jspecify.annotations.NullMarked;
