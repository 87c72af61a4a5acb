// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sealing;

import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.raft.SealedLog;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemLoopException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Changes the sealing key of a stopped node. The caller holds the directory's lock. Blocks on disk.
 *
 * <p>The change first stores the old key, sealed with the new one. From then on the new key alone
 * opens everything, so {@link NodeSealing#seal} can complete a change that a crash interrupted. The
 * old key is deleted once all that it sealed has been replaced.
 */
public final class SealKeyChange {
  private static final String OLD_KEY = "identity/old-seal.key";

  private SealKeyChange() {}

  /**
   * Begins a change, unless it was begun or completed before. Changes nothing if a key is wrong.
   *
   * @param next the seal from {@link NodeSealing#key}
   * @return the seal to pass to {@link NodeSealing#seal}
   */
  public static DiskSeal begin(Path data, DiskSeal old, DiskSeal next) throws IOException {
    if (isUnfinished(data)) {
      return next;
    }
    if (!NodeSealing.isSealed(data)) {
      throw new ConfigException(data + " is not sealed, so it has no old key; omit --old-key");
    }
    byte[] nodeKey = Files.readAllBytes(data.resolve(NodeSealing.NODE_KEY));
    if (next.opens(nodeKey)) {
      if (old.opens(nodeKey)) {
        throw new ConfigException(
            "the old and the new sealing key are the same; first put the new key into the systemd credential, or set 'storage.sealKey' to its file");
      }
      return next;
    }
    if (!old.opens(nodeKey)) {
      throw new ConfigException(
          "the old key does not open %s; give --old-key the key that sealed it, or its recovery copy"
              .formatted(data));
    }
    DurableFiles.replacePrivate(data.resolve(OLD_KEY), next.wrap(old));
    return withOldKey(data, next);
  }

  /** Tests whether the old key of a change may still open some of the directory. */
  public static boolean isUnfinished(Path data) {
    return Files.exists(data.resolve(OLD_KEY));
  }

  /** Returns a seal that also opens what an unfinished change has not reached. */
  static DiskSeal withOldKey(Path data, DiskSeal seal) {
    Path file = data.resolve(OLD_KEY);
    if (!seal.hasKey() || !isUnfinished(data)) {
      return seal;
    }
    byte[] wrapped;
    try {
      wrapped = Files.readAllBytes(file);
    } catch (IOException e) {
      throw new ConfigException(file + " cannot be read; run this command as the node's user", e);
    }
    if (!seal.opens(wrapped)) {
      throw new ConfigException(
          "a change of the sealing key of %s was interrupted, and this is not the new key; provide the new key or its recovery copy, and the next start completes the change"
              .formatted(data));
    }
    return seal.replacing(wrapped, file);
  }

  /** Seals everything anew and deletes the old key, if a change is unfinished. */
  static void finish(Path data, DiskSeal seal) throws IOException {
    if (!isUnfinished(data)) {
      return;
    }
    for (Path file : sealedFiles(data)) {
      // Replacing a file deletes its temporary file. One that a crash has cut short opens no more.
      byte[] stored = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
      if (seal.opens(stored)) {
        seal.write(file.toRealPath(), seal.open(stored, file));
      }
    }
    for (Path log : NodeSealing.logs(data)) {
      SealedLog.reseal(log, NodeSealing.cipher(seal, log));
    }
    Files.delete(data.resolve(OLD_KEY));
    DurableFiles.forceDirectory(data.resolve(OLD_KEY));
  }

  /**
   * Searches the whole directory, because the node may have sealed a file that only the settings of
   * its service name, or those of an earlier run.
   */
  private static List<Path> sealedFiles(Path data) throws IOException {
    List<Path> sealed = new ArrayList<>();
    List<Path> logs = NodeSealing.logs(data);
    Files.walkFileTree(
        data,
        Set.of(FileVisitOption.FOLLOW_LINKS),
        Integer.MAX_VALUE,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return logs.contains(directory)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            // The directory's lock file stays unopened, because closing it would release the lock.
            if (attributes.isRegularFile()
                && !file.endsWith(DirectoryLock.FILE)
                && Files.isReadable(file)
                && DiskSeal.isSealed(file)) {
              sealed.add(file);
            }
            return FileVisitResult.CONTINUE;
          }

          // The node cannot have sealed what it cannot read, such as lost+found.
          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof AccessDeniedException || e instanceof FileSystemLoopException) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }
        });
    return sealed;
  }
}
