// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.wan.WanHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;

/** Copies a file to five hosts with BitTorrent. The clients find only each other. */
final class TorrentRival {
  private static final Path ARIA2 = Path.of("/usr/bin/aria2c");
  private static final int PIECE_BYTES = 256 << 10;
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final String NAME = "model";

  private TorrentRival() {}

  static Optional<String> missing() {
    return Files.isExecutable(ARIA2)
        ? Optional.empty()
        : Optional.of(ARIA2 + " is missing; install aria2");
  }

  /** Returns the time from the start of the five clients until the last has the file. */
  static double seconds(ThreeSites sites, Path file) throws IOException {
    Path directory = Files.createTempDirectory(sites.mesh().directory(), "torrent");
    WanHost source = sites.node(SwarmMesh.SOURCE).host();
    Files.copy(file, Files.createDirectory(directory.resolve(source.name())).resolve(NAME));
    Path hook = Files.writeString(directory.resolve("hook"), "#!/bin/sh\ntouch \"$3.done\"\n");
    Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwx------"));
    List<Process> clients = new ArrayList<>();
    try (TorrentTracker tracker = new TorrentTracker(source)) {
      Files.writeString(directory.resolve("torrent"), torrent(file, tracker.url()), ISO_8859_1);
      clients.add(start(source, source, directory));
      Awaitility.await().atMost(LIMIT).until(tracker::hasPeers);
      long began = System.nanoTime();
      for (String host : SwarmMesh.FETCHERS) {
        clients.add(start(sites.node(host).host(), source, directory));
      }
      List<Path> marks =
          SwarmMesh.FETCHERS.stream()
              .map(h -> directory.resolve(h).resolve(NAME + ".done"))
              .toList();
      Awaitility.await().atMost(LIMIT).until(() -> marks.stream().allMatch(Files::exists));
      return (System.nanoTime() - began) / 1e9;
    } finally {
      clients.forEach(Process::destroyForcibly);
    }
  }

  private static Process start(WanHost host, WanHost tracker, Path directory) throws IOException {
    return host.start(
        directory.resolve(host.name() + ".log"),
        List.of(
            ARIA2.toString(),
            "--no-conf",
            "--no-proxy=" + tracker.address(),
            "--enable-dht=false",
            "--enable-dht6=false",
            "--bt-enable-lpd=false",
            "--disable-ipv6",
            "--seed-ratio=0",
            "--check-integrity",
            "--on-bt-download-complete=" + directory.resolve("hook"),
            "--dir=" + directory.resolve(host.name()),
            "--torrent-file=" + directory.resolve("torrent")));
  }

  /** The metainfo of BEP 3, with a character for each byte. */
  private static String torrent(Path file, String tracker) throws IOException {
    byte[] content = Files.readAllBytes(file);
    StringBuilder pieces = new StringBuilder();
    try {
      MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
      for (int at = 0; at < content.length; at += PIECE_BYTES) {
        sha1.update(content, at, Math.min(PIECE_BYTES, content.length - at));
        pieces.append(new String(sha1.digest(), ISO_8859_1));
      }
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-1", e);
    }
    return "d8:announce%d:%s4:infod6:lengthi%de4:name%d:%s12:piece lengthi%de6:pieces%d:%see"
        .formatted(
            tracker.length(),
            tracker,
            content.length,
            NAME.length(),
            NAME,
            PIECE_BYTES,
            pieces.length(),
            pieces);
  }
}
