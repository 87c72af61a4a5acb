// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;

/** Checks a model's files again, for a runtime that reads them long after the load. */
final class VerifiedFiles {
  private VerifiedFiles() {}

  /** Fails with {@code LOCAL_FAULT} unless each file has its signed digest. Blocks. */
  static void require(Manifest model, Path directory) throws InferenceException {
    for (Manifest.File file : model.files()) {
      MessageDigest sha256 = Digest.newSha256();
      try (InputStream in =
          new DigestInputStream(Files.newInputStream(directory.resolve(file.name())), sha256)) {
        in.transferTo(OutputStream.nullOutputStream());
      } catch (IOException e) {
        throw damaged(model, file, "cannot be read (" + e + ")");
      }
      if (!Digest.of(sha256.digest()).equals(file.digest())) {
        throw damaged(model, file, "has changed since the load");
      }
    }
  }

  private static InferenceException damaged(Manifest model, Manifest.File file, String how) {
    return new InferenceException(
        Code.LOCAL_FAULT,
        "file '%s' of model '%s' %s; run `rhizome model verify`"
            .formatted(file.name(), model.name(), how));
  }
}
