// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.rhizome.store.platform.FileModes;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads key files, which only their owner may have access to. */
public final class SecretFile {
  private static final long MAX_SECRET_BYTES = 64 << 10;

  private SecretFile() {}

  /** Reads a secret; {@link ConfigException} if others can read it too, or it is absent. */
  public static String read(Path file) throws IOException {
    return read(file, DiskSeal.NONE);
  }

  /** Reads a secret that may be sealed. */
  public static String read(Path file, DiskSeal seal) throws IOException {
    try {
      if (FileModes.isShared(file)) {
        throw new ConfigException(
            file + ": others than its owner may use this secret file; run: chmod 600 " + file);
      }
      if (Files.size(file) > MAX_SECRET_BYTES) {
        throw new ConfigException(file + ": too large for a key file");
      }
      return StandardCharsets.US_ASCII
          .newDecoder()
          .decode(ByteBuffer.wrap(seal.read(file)))
          .toString();
    } catch (NoSuchFileException e) {
      throw new ConfigException(file + ": no such file; `rhizome mesh init` writes one", e);
    } catch (java.nio.charset.CharacterCodingException e) {
      throw new ConfigException(file + ": not a text file", e);
    }
  }
}
