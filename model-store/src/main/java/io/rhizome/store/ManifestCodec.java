// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

/** Parses manifests, so that the store needs no JSON library. Must be pure and thread-safe. */
@FunctionalInterface
public interface ManifestCodec {
  /** Parses canonical JSON. Throws {@link IllegalArgumentException} naming the invalid field. */
  Manifest parse(byte[] canonicalJson);
}
