// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

import io.rhizome.node.models.support.LoadProgress;

/** The model that a node is fetching or loading, with its latest progress and recent rate. */
public record RunningLoad(String model, LoadProgress progress, long bytesPerSecond) {}
