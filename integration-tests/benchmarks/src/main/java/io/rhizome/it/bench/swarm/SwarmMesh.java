// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.Checkout;
import io.rhizome.it.OperatorKey;
import io.rhizome.it.PaddedModel;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.store.Chunker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The three sites and the measured transfer that rows share. Each begins at its first use. */
final class SwarmMesh implements MeshRow.Mesh {
  static final String SOURCE = "a1";
  static final List<String> FETCHERS = List.of("a2", "b1", "b2", "c1", "c2");

  private static final Pattern FETCHED =
      Pattern.compile("(?m)^rhizome_transfer_bytes_total\\{.*direction=\"in\".*} (\\S+)$");

  final Checkout checkout;
  private @Nullable ThreeSites sites;
  private @Nullable Spread spread;

  SwarmMesh(Checkout checkout) {
    this.checkout = checkout;
  }

  static int paddingBytes(Scale scale) {
    return scale.of(32_000_000, 16_000_000);
  }

  /** Returns random bytes that share no chunk with those of another model. */
  static byte[] padding(String model, Scale scale) {
    byte[] bytes = new byte[paddingBytes(scale)];
    new SplittableRandom(31 * scale.seed() + model.hashCode()).nextBytes(bytes);
    return bytes;
  }

  ThreeSites sites() throws IOException, InterruptedException {
    if (sites == null) {
      sites = ThreeSites.reachable(checkout);
    }
    return sites;
  }

  Spread spread(Scale scale) throws IOException, InterruptedException {
    if (spread == null) {
      spread = Spread.measure(this, scale);
    }
    return spread;
  }

  /** Pushes a padded model to the source, waits until all nodes know, and returns its file. */
  Path push(String model, byte[] padding) throws IOException, InterruptedException {
    Path file = sites().mesh().directory().resolve(model + ".onnx");
    PaddedModel.writeOnnx(checkout.digitsModel().resolveSibling("digits.onnx"), file, padding);
    sites().node(SOURCE).operate("model", "push", file.toString(), "--name", model);
    sites().mesh().awaitHolders(model, 1);
    return file;
  }

  /** Begins to load a model on the nodes of some hosts, all at once. */
  List<WatchedLoad> load(String model, List<String> hosts)
      throws IOException, InterruptedException {
    OperatorKey operator = OperatorKey.read(sites().mesh().operatorKey());
    List<WatchedLoad> loads = new ArrayList<>();
    for (String host : hosts) {
      loads.add(WatchedLoad.begin(operator, sites().node(host).client(), model));
    }
    return loads;
  }

  /** The bytes of files that each host's node has received since it started. */
  Map<String, Long> fetchedBytes(List<String> hosts) throws IOException, InterruptedException {
    Map<String, Long> bytes = new TreeMap<>();
    for (String host : hosts) {
      bytes.put(host, fetchedBytes(host));
    }
    return bytes;
  }

  long fetchedBytes(String host) throws IOException, InterruptedException {
    Matcher counter = FETCHED.matcher(sites().node(host).get("/metrics").body());
    if (!counter.find()) {
      throw new IOException("the metrics of " + host + " have no count of fetched bytes");
    }
    return (long) Double.parseDouble(counter.group(1));
  }

  /** Cuts a file into the chunks that nodes exchange, by offset. */
  static SortedMap<Integer, ByteBuffer> chunks(Path file) throws IOException {
    ByteBuffer rest = ByteBuffer.wrap(Files.readAllBytes(file));
    Chunker chunker = new Chunker();
    SortedMap<Integer, ByteBuffer> chunks = new TreeMap<>();
    while (rest.hasRemaining()) {
      int offset = rest.position();
      chunker.scanToBoundary(rest);
      chunks.put(offset, rest.slice(offset, rest.position() - offset));
    }
    return chunks;
  }

  @Override
  public String logTails() {
    return sites == null ? "" : sites.logTails();
  }

  @Override
  public void close() {
    if (sites != null) {
      sites.close();
    }
  }
}
