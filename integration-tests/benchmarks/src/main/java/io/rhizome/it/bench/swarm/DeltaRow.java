// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Measures what a node fetches of a file that differs little from one that it has. */
final class DeltaRow implements SwarmRow {
  private static final String FETCHER = "c1";
  private static final int INSERTED_BYTES = 1_000;

  @Override
  public String name() {
    return "delta";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    c1 has the model of the rows above. It loads one with 1% changed in one place, and one with
    1,000 bytes inserted. A share is the payload that it fetches / the file's size.
    needless_bytes: payload beyond the chunks that differ.
    """
        .lines()
        .toList();
  }

  @Override
  public Readings run(SwarmMesh mesh, Scale scale) throws IOException, InterruptedException {
    Set<ByteBuffer> known = new HashSet<>(SwarmMesh.chunks(mesh.spread(scale).file()).values());
    byte[] old = SwarmMesh.padding(Spread.MODEL, scale);
    byte[] other = SwarmMesh.padding("other", scale);
    byte[] changed = old.clone();
    System.arraycopy(other, 0, changed, old.length / 3, old.length / 100);
    int at = old.length / 3 * 2;
    byte[] inserted =
        ByteBuffer.allocate(old.length + INSERTED_BYTES)
            .put(old, 0, at)
            .put(other, 0, INSERTED_BYTES)
            .put(old, at, old.length - at)
            .array();
    Readings readings = new Readings();
    long needless = 0;
    for (String model : List.of("changed", "inserted")) {
      Path file = mesh.push(model, model.equals("changed") ? changed : inserted);
      long before = mesh.fetchedBytes(FETCHER);
      WatchedLoad.awaitAll(mesh.load(model, List.of(FETCHER)));
      long fetched = mesh.fetchedBytes(FETCHER) - before;
      long differing =
          SwarmMesh.chunks(file).values().stream()
              .filter(chunk -> !known.contains(chunk))
              .mapToLong(ByteBuffer::remaining)
              .sum();
      needless += Math.max(0, fetched - differing);
      readings.with(model + "_share", (double) fetched / Files.size(file));
    }
    return readings.with("needless_bytes", (double) needless);
  }
}
