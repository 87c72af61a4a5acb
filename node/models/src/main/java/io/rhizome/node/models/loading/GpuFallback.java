// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

import io.rhizome.node.executor.devices.DeviceChoice.Placement;
import io.rhizome.store.SignedManifest;

/** A loaded model that runs on the CPU, wholly or in part, although the machine has a GPU. */
public record GpuFallback(SignedManifest model, Placement placement) {}
