// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.Manifest;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds the file that a backend loads among a model's files. */
public final class ModelFiles {
  private ModelFiles() {}

  /** The first file with that suffix; fails with {@code UNLOADABLE} if there is none. */
  public static Path find(Manifest manifest, Path directory, String suffix)
      throws InferenceException {
    for (Manifest.File file : manifest.files()) {
      if (file.name().endsWith(suffix)) {
        Path path = directory.toAbsolutePath().resolve(file.name());
        if (!Files.isRegularFile(path)) {
          throw new InferenceException(
              Code.UNLOADABLE, "model file '" + file.name() + "' is missing");
        }
        return path;
      }
    }
    throw new InferenceException(
        Code.UNLOADABLE, "model '" + manifest.name() + "' has no " + suffix + " file");
  }
}
