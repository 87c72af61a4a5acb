// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.quorum;

import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.ImageFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** A small file of the policy directory, which is replaced as a whole. */
public record PolicyCopyFile(Path file, DiskSeal seal) implements ImageFile {
  /** Creates a file that is not sealed. */
  public PolicyCopyFile(Path file) {
    this(file, DiskSeal.NONE);
  }

  @Override
  public Optional<byte[]> load() throws IOException {
    return Files.isRegularFile(file) ? Optional.of(seal.read(file)) : Optional.empty();
  }

  @Override
  public void save(byte[] encoded) throws IOException {
    seal.write(file, encoded);
  }

  /** The path, for messages. */
  @Override
  public String toString() {
    return file.toString();
  }
}
