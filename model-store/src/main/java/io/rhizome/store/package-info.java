// SPDX-License-Identifier: Apache-2.0
/**
 * Model metadata and storage: digests, manifests, signatures, the catalogue and the file store.
 *
 * <p>Start with {@link io.rhizome.store.Manifest}. {@link io.rhizome.store.ManifestCatalogue}
 * indexes the known manifests, and {@link io.rhizome.store.FileModelStore} keeps models on disk.
 * Imports only the JDK, JSpecify and the value types of {@code io.rhizome.gossip}; the node
 * supplies the JSON codec.
 */
@NullMarked
package io.rhizome.store;

import org.jspecify.annotations.NullMarked;
