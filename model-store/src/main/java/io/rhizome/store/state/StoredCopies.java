// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.state;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The two copies of a state file as they were found on disk, opened if they were sealed. */
final class StoredCopies {
  /** Null if the copy is missing or cannot be read. */
  private final byte @Nullable [] plain;

  private final @Nullable CheckedCopy checked;
  private final boolean hasPlain;
  private final boolean hasChecked;

  /** Reads the copies. Blocks. */
  StoredCopies(Path file, Seal seal) {
    Path copy = CheckedCopy.of(file);
    hasPlain = Files.isRegularFile(file);
    hasChecked = Files.isRegularFile(copy);
    plain = hasPlain ? read(file, seal).orElse(null) : null;
    checked = hasChecked ? read(copy, seal).flatMap(CheckedCopy::parse).orElse(null) : null;
  }

  private static Optional<byte[]> read(Path file, Seal seal) {
    try {
      return Optional.of(seal.open(Files.readAllBytes(file), file));
    } catch (AccessDeniedException e) {
      // The file may be whole, so it must not be replaced.
      throw new UncheckedIOException(
          file + " cannot be read; give it to the user that runs the node", e);
    } catch (IOException | RuntimeException e) {
      return Optional.empty();
    }
  }

  boolean exist() {
    return hasPlain || hasChecked;
  }

  /** True if no checksum exists, so that nothing shows the file to be damaged. */
  boolean isOnlyPlain() {
    return !hasChecked;
  }

  boolean areWhole() {
    return checked != null
        && checked.describes(checked.content)
        && Arrays.equals(plain, checked.content);
  }

  /** The version of the content; 0 if no checksum confirms one. */
  int version() {
    return checked != null && verified().isPresent() ? checked.version : 0;
  }

  private Optional<byte[]> verified() {
    return Stream.of(checked == null ? null : checked.content, plain)
        .filter(content -> content != null && checked != null && checked.describes(content))
        .findFirst();
  }

  /** The content, from the checked copy if that is whole. Empty if both copies are damaged. */
  Optional<byte[]> content() {
    Optional<byte[]> unverified =
        Optional.ofNullable(plain).filter(content -> !isZeroFilled(content));
    if (checked == null) {
      // Without a checksum, only the file's decoder can judge the rest.
      return unverified;
    }
    // If two complete copies agree, the checksum is what is damaged.
    boolean agree = checked.hasStatedLength() && Arrays.equals(plain, checked.content);
    return verified().or(() -> unverified.filter(content -> agree));
  }

  private static boolean isZeroFilled(byte[] content) {
    return content.length > 0 && Arrays.equals(content, new byte[content.length]);
  }
}
