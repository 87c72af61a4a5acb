// SPDX-License-Identifier: Apache-2.0
/**
 * Compatibility tests against the data and binaries of earlier releases, kept in {@code
 * src/test/released}. Start reading at {@link io.rhizome.it.upgrade.StoredMeshIT}.
 */
@NullMarked
package io.rhizome.it.upgrade;

import org.jspecify.annotations.NullMarked;
