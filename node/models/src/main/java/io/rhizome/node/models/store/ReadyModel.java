// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.store;

import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;

/**
 * A model version that is loaded and warm on this node.
 *
 * @param id the manifest's digest, which identifies the model to the executor
 */
public record ReadyModel(Digest id, Manifest manifest) {}
