// SPDX-License-Identifier: Apache-2.0
/**
 * The rules by which the name of an engine's model keeps its weights and its vectors.
 *
 * <p>Start with {@link io.rhizome.node.models.weights.WeightsKeeper}, which makes the decisions.
 * {@link io.rhizome.node.models.weights.NameWeights} reads them. Does no IO, and uses {@code
 * decisions}, {@code engines} and {@code models}.
 */
@NullMarked
package io.rhizome.node.models.weights;

import org.jspecify.annotations.NullMarked;
