// SPDX-License-Identifier: Apache-2.0
/**
 * Compatibility tests against the data of earlier releases and the program of the last one, kept in
 * {@code src/test/released}. Start reading at {@link io.rhizome.it.upgrade.StoredMeshIT}.
 */
@NullMarked
package io.rhizome.it.upgrade;

import org.jspecify.annotations.NullMarked;
