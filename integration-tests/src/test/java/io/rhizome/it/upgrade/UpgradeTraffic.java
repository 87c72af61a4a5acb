// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import io.rhizome.it.Load;
import io.rhizome.it.LocalMesh;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Two clients that run during an upgrade. One sends inference requests without retries; the other
 * retries each policy write until it is acknowledged. Both use the nodes round-robin, except the
 * node that is about to stop.
 */
final class UpgradeTraffic implements AutoCloseable {
  private static final Duration REQUEST_PAUSE = Duration.ofMillis(20);

  /** A write runs the CLI, so a shorter pause would take a core from the restarting nodes. */
  private static final Duration WRITE_PAUSE = Duration.ofMillis(250);

  private final LocalMesh mesh;
  private final byte[] image;
  private final HttpClient http = HttpClient.newHttpClient();
  private final ReadWriteLock entries = new ReentrantReadWriteLock();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final List<String> written = new CopyOnWriteArrayList<>();
  private final Load load = new Load();
  private int avoided;

  private UpgradeTraffic(LocalMesh mesh, byte[] image) {
    this.mesh = mesh;
    this.image = image;
  }

  static UpgradeTraffic start(LocalMesh mesh, byte[] image) {
    UpgradeTraffic traffic = new UpgradeTraffic(mesh, image);
    traffic.ask();
    traffic.write();
    return traffic;
  }

  /** Excludes node i and waits until no client uses it. Pass 0 to exclude no node. */
  void avoid(int i) {
    entries.writeLock().lock();
    try {
      avoided = i;
    } finally {
      entries.writeLock().unlock();
    }
  }

  /** The reasons of failed requests. */
  List<String> failures() {
    return failures;
  }

  /** The resources whose writes were acknowledged. */
  List<String> written() {
    return written;
  }

  private interface Call {
    void at(int node) throws IOException, InterruptedException;
  }

  private void repeat(Duration pause, Call call) {
    load.add(
        pause,
        number -> {
          int i = number % mesh.nodes().size();
          entries.readLock().lock();
          try {
            if (i + 1 != avoided) {
              call.at(i + 1);
            }
          } catch (IOException | InterruptedException e) {
            failures.add("node " + (i + 1) + ": " + e);
          } finally {
            entries.readLock().unlock();
          }
          return true;
        });
  }

  private void ask() {
    repeat(
        REQUEST_PAUSE,
        node -> {
          String answer = new RestClient(http, mesh.node(node)).infer("digits", image);
          if (!answer.endsWith(":7")) {
            failures.add("node " + node + " took a seven for " + answer);
          }
        });
  }

  private void write() {
    repeat(
        WRITE_PAUSE,
        node -> {
          String site = "written-" + written.size();
          Path file = mesh.directory().resolve("written.yaml");
          Files.writeString(
              file, "kind: Site\nname: " + site + "\nspec:\n  tier: edge\n  region: eu\n");
          if (mesh.tryToOperate(node, "apply", "-f", file.toString()).exit() == 0) {
            written.add("Site/" + site);
          }
        });
  }

  /** Returns when both clients have had their last answer, or at once if interrupted. */
  @Override
  public void close() {
    load.close();
  }
}
