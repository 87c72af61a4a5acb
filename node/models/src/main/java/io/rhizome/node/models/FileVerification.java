// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;

/**
 * The result of verifying one file.
 *
 * @param manifest the model that contains the file
 * @param reason the reason why the repair failed; empty otherwise
 */
public record FileVerification(
    SignedManifest manifest, Manifest.File file, State state, String reason) {
  /** The state of a file after verification. */
  public enum State {
    /** The digest matches. */
    SOUND,
    /** The file was damaged and has been refetched from peers. */
    REPAIRED,
    /** The file is damaged and no peer supplied it. */
    DAMAGED
  }
}
