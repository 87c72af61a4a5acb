// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.Serializer;
import com.esotericsoftware.kryo.io.Input;
import com.esotericsoftware.kryo.io.Output;
import io.atomix.protocols.raft.partition.impl.RaftNamespaces;
import io.atomix.protocols.raft.storage.log.entry.CommandEntry;
import io.atomix.utils.serializer.Namespace;
import io.rhizome.node.policy.raft.disk.ForcedFile;
import io.rhizome.node.policy.raft.disk.TornTail;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * Encrypts the commands in a voter's log. Only the bytes on disk differ, so sealed voters work
 * beside others, and each has a key of its own.
 */
public final class SealedLog {
  /** The type id of a sealed command. Plain commands keep the id that Atomix gives them. */
  private static final int SEALED_COMMAND = 900;

  private SealedLog() {}

  /** Returns a storage format that writes sealed commands, and reads plain ones too. */
  static Namespace format(LogCipher cipher) {
    return Namespace.builder()
        .register(RaftNamespaces.RAFT_STORAGE)
        .nextId(SEALED_COMMAND)
        .register(new CommandSealer(cipher), CommandEntry.class)
        .build("SealedRaftStorage");
  }

  /**
   * Seals what is still plain in the directory of a closed voter. Each file is replaced atomically,
   * so the next call completes one that a crash interrupted.
   */
  public static void seal(Path directory, LogCipher cipher) throws IOException {
    seal(directory, cipher, false);
  }

  /**
   * Like {@link #seal}, but also encrypts anew what is sealed. This changes the key if the cipher
   * decrypts with the old key and the new one.
   */
  public static void reseal(Path directory, LogCipher cipher) throws IOException {
    seal(directory, cipher, true);
    SealedSnapshots.reseal(directory, cipher);
  }

  private static void seal(Path directory, LogCipher cipher, boolean anew) throws IOException {
    TornTail.report(directory);
    Namespace format = format(cipher);
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        if (file.toString().endsWith(".log")) {
          sealSegment(file, format, anew);
        } else if (file.toString().endsWith(".next")) {
          Files.deleteIfExists(file);
        }
      }
    }
    SealedSnapshots.sealPlain(directory, cipher);
  }

  /** Also erases the bytes after the last whole entry, where truncated entries may remain. */
  private static void sealSegment(Path segment, Namespace format, boolean anew) throws IOException {
    byte[] before = Files.readAllBytes(segment);
    ByteBuffer in = ByteBuffer.wrap(before);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(before, 0, Math.min(before.length, TornTail.HEADER_BYTES));
    int at = TornTail.HEADER_BYTES;
    while (TornTail.isWhole(in, at)) {
      int from = at + TornTail.ENTRY_HEADER_BYTES;
      at = from + in.getInt(at);
      byte[] entry = sealEntry(Arrays.copyOfRange(before, from, at), format, anew);
      CRC32 checksum = new CRC32();
      checksum.update(entry);
      out.write(
          ByteBuffer.allocate(TornTail.ENTRY_HEADER_BYTES)
              .putInt(entry.length)
              .putInt((int) checksum.getValue())
              .array());
      out.write(entry);
    }
    byte[] after = Arrays.copyOf(out.toByteArray(), Math.max(out.size(), before.length));
    if (!Arrays.equals(before, after)) {
      ForcedFile.replace(segment, after);
    }
  }

  private static byte[] sealEntry(byte[] stored, Namespace format, boolean anew) {
    Object entry = format.deserialize(ByteBuffer.wrap(stored));
    if (!(entry instanceof CommandEntry)) {
      return stored;
    }
    ByteBuffer sealed = ByteBuffer.allocate(Voter.ENTRY_BYTES);
    format.serialize(entry, sealed);
    // Sealing lengthens a command, so one that keeps its length was sealed already.
    return sealed.position() == stored.length && !anew
        ? stored
        : Arrays.copyOf(sealed.array(), sealed.position());
  }

  /** Stores a command as the ciphertext of its usual encoding. */
  private static final class CommandSealer extends Serializer<CommandEntry> {
    private final LogCipher cipher;

    CommandSealer(LogCipher cipher) {
      this.cipher = cipher;
    }

    @Override
    public void write(Kryo kryo, Output output, CommandEntry command) {
      byte[] sealed = cipher.encrypt(RaftNamespaces.RAFT_STORAGE.serialize(command));
      output.writeInt(sealed.length);
      output.writeBytes(sealed);
    }

    @Override
    public CommandEntry read(Kryo kryo, Input input, Class<CommandEntry> type) {
      return RaftNamespaces.RAFT_STORAGE.deserialize(
          cipher.decrypt(input.readBytes(input.readInt())));
    }
  }
}
