// SPDX-License-Identifier: Apache-2.0
/**
 * Loads verified files into the executor, and makes room for them in memory and on disk. Start
 * reading at {@code ModelLoader} and {@code StoreSpace}.
 *
 * <p>A full store: {@code StoreSpace} -> {@code OldVersions}, which decides with {@code
 * scheduler.storage}.
 */
@NullMarked
package io.rhizome.node.models.loading;

import org.jspecify.annotations.NullMarked;
