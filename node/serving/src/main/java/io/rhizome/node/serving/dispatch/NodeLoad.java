// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.scheduler.Load;
import java.util.List;

/** A node's self-reported load and GPU usage, for display. */
public record NodeLoad(Load load, List<Gpu> gpus) {}
