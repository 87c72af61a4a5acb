// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations;

import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Stores the revocations in numbered files, of which only the last is ever rewritten. A write is
 * therefore small enough for the reserve of a full disk. Not thread-safe; blocks on disk.
 */
final class RevocationFiles {
  private static final String PREFIX = "revocations-";
  private static final int FILE_BYTES = 32 << 10;

  /** A revocation may have been signed together with a mesh key. */
  private static final StateFormat<List<Origin>> FORMAT =
      StateFormat.fetched(
              new StateFormat.Codec<List<Origin>>(RevocationFiles::encode, RevocationFiles::decode))
          .secret();

  private final StateDirectory directory;
  private int number;
  private List<Origin> last = new ArrayList<>();

  RevocationFiles(StateDirectory directory) {
    this.directory = directory;
  }

  /** Reads all files. Policy and the peers replace one that is lost. */
  List<Origin> load() throws IOException {
    List<Integer> numbers =
        directory.names().stream()
            .filter(name -> name.matches(PREFIX + "[0-9]{1,6}"))
            .map(name -> Integer.parseInt(name.substring(PREFIX.length())))
            .sorted()
            .toList();
    List<Origin> all = new ArrayList<>();
    for (int each : numbers) {
      number = each;
      last = new ArrayList<>(file().read().orElse(List.of()));
      all.addAll(last);
    }
    return all;
  }

  /** Returns false if the disk has not taken them all. They are then written once it does. */
  boolean append(List<Origin> origins) {
    boolean written = true;
    int bytes = last.stream().mapToInt(origin -> PolicyCodec.encode(origin).length).sum();
    boolean changed = false;
    for (Origin origin : origins) {
      if (bytes >= FILE_BYTES) {
        written &= !changed || writeLast();
        number++;
        last = new ArrayList<>();
        bytes = 0;
      }
      last.add(origin);
      bytes += PolicyCodec.encode(origin).length;
      changed = true;
    }
    return (!changed || writeLast()) && written;
  }

  private boolean writeLast() {
    try {
      file().write(last);
      return true;
    } catch (IOException e) {
      // The problem disk-full reports this disk.
      file().writeEventually(last);
      return false;
    }
  }

  private StateFile<List<Origin>> file() {
    return directory.file(PREFIX + number, FORMAT);
  }

  private static byte[] encode(List<Origin> origins) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    for (Origin origin : origins) {
      byte[] encoded = PolicyCodec.encode(origin);
      out.writeInt(encoded.length);
      out.write(encoded);
    }
    return bytes.toByteArray();
  }

  private static List<Origin> decode(byte[] content) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(content));
    List<Origin> origins = new ArrayList<>();
    while (in.available() > 0) {
      origins.add(PolicyCodec.origin(in.readNBytes(in.readInt())));
    }
    return origins;
  }
}
