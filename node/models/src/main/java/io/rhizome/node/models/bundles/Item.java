// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import com.google.protobuf.ByteString;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.release.Release;
import java.util.List;

/**
 * A model or a release in a bundle.
 *
 * @param envelope has the key of its files
 */
record Item(SignedManifest manifest, ByteString envelope) {
  String model() {
    return manifest.manifest().name();
  }

  long version() {
    return manifest.manifest().version();
  }

  String id() {
    return manifest.id().toString();
  }

  boolean isRelease() {
    return Release.isRelease(manifest.manifest());
  }

  /** The files in the order of the bundle. */
  List<Manifest.File> files() {
    return manifest.manifest().files();
  }

  long bytes() {
    return files().stream().mapToLong(Manifest.File::bytes).sum();
  }

  /** The name for people. Throws {@link IllegalArgumentException} for an invalid release. */
  String name() {
    return isRelease()
        ? Release.of(manifest.manifest()).toString()
        : model() + " version " + version();
  }
}
