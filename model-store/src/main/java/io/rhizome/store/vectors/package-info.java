// SPDX-License-Identifier: Apache-2.0
/**
 * The identity of an embedding model by its behaviour.
 *
 * <p>Start with {@link io.rhizome.store.vectors.VectorFingerprint}. Imports only the JDK and
 * JSpecify.
 */
@NullMarked
package io.rhizome.store.vectors;

import org.jspecify.annotations.NullMarked;
