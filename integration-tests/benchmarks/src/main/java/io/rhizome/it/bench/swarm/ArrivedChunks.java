// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.store.Chunker;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Finds out from their disks whether some fetching nodes together have all chunks of a file. */
final class ArrivedChunks implements AutoCloseable {
  private final SortedMap<Integer, ByteBuffer> missing;

  /** The nodes' copies. They stay readable when a node renames them. */
  private final List<FileChannel> copies = new ArrayList<>();

  /** Opens the copies below the nodes' directories. Each node must have begun to write its own. */
  ArrivedChunks(Path file, List<Path> directories) throws IOException {
    missing = SwarmMesh.chunks(file);
    String name = Digest.sha256(Files.readAllBytes(file)).toString();
    for (Path directory : directories) {
      try (Stream<Path> all = Files.walk(directory)) {
        Path copy =
            all.filter(path -> path.getFileName().toString().startsWith(name))
                .max(Comparator.comparingLong(path -> path.toFile().length()))
                .orElseThrow(() -> new IOException("no file " + name + " is below " + directory));
        copies.add(FileChannel.open(copy));
      }
    }
  }

  boolean areAll() throws IOException {
    ByteBuffer found = ByteBuffer.allocate(Chunker.MAX_BYTES);
    for (FileChannel copy : copies) {
      for (Map.Entry<Integer, ByteBuffer> chunk : new TreeMap<>(missing).entrySet()) {
        // The last bytes arrive last, and are much less to read.
        int length = chunk.getValue().remaining();
        if (matches(copy, chunk, length - Math.min(length, Long.BYTES), found)
            && matches(copy, chunk, 0, found)) {
          missing.remove(chunk.getKey());
        }
      }
    }
    return missing.isEmpty();
  }

  private static boolean matches(
      FileChannel copy, Map.Entry<Integer, ByteBuffer> chunk, int from, ByteBuffer found)
      throws IOException {
    ByteBuffer wanted = chunk.getValue().slice().position(from);
    copy.read(found.clear().limit(wanted.remaining()), (long) chunk.getKey() + from);
    return found.flip().equals(wanted);
  }

  @Override
  public void close() throws IOException {
    for (FileChannel copy : copies) {
      copy.close();
    }
  }
}
