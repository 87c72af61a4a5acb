// SPDX-License-Identifier: Apache-2.0
/**
 * Refuses changes that would give an embedder's name other vectors. Depends on the models of the
 * node and the register of decisions. Start at {@link
 * io.rhizome.node.models.vectors.VectorsFeature}.
 *
 * <p>A check: {@code VectorsFeature} -> {@code Fingerprints} -> {@code ModelTrials} -> {@code
 * VectorProbe}, and then {@code VectorRules}.
 */
@NullMarked
package io.rhizome.node.models.vectors;

import org.jspecify.annotations.NullMarked;
