// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.SteadyLoad;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.MemoryLimit;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.stream.ChatLoads;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Counts the failures of a node that serves a model and an engine under a memory limit. */
final class CappedRow implements IdleRow {
  private static final long LIMIT_MIB = 192;
  private static final int MODEL_CLIENTS = 4;
  private static final int CHAT_CLIENTS = 16;

  @Override
  public String name() {
    return "capped";
  }

  private static Duration duration(Scale scale) {
    return scale.seconds(600, 30);
  }

  @Override
  public List<String> method(Scale scale) {
    return """
        a single node runs in a control group of %d MiB, with the model and a mock engine. The engine,
        the clients and the commands are outside the group. For %d s, %d clients classify digits and
        %d stream chats, without retries. `failed` counts errors and wrong answers.
        """
        .formatted(LIMIT_MIB, duration(scale).toSeconds(), MODEL_CLIENTS, CHAT_CLIENTS)
        .lines()
        .toList();
  }

  @Override
  public Optional<String> skipReason() {
    return MemoryLimit.missing();
  }

  @Override
  public void setUp(IdleMeshes meshes) throws IOException, InterruptedException {
    MemoryLimit limit = MemoryLimit.of(LIMIT_MIB << 20);
    meshes.onClose(limit::close);
    LocalMesh mesh = meshes.install(Version.BUILD, 1);
    meshes.installation(Version.BUILD).evictClassArchive();
    mesh.node(1).runWithin(limit.command());
    meshes.serveDigits(mesh);
    meshes.attachEngine(1);
    meshes.chats().awaitAnswer(mesh.node(1).httpPort());
  }

  @Override
  public Readings run(IdleMeshes meshes, Scale scale) throws IOException, InterruptedException {
    LocalMesh mesh = meshes.of(Version.BUILD);
    SteadyLoad.Entry digits;
    ChatLoads.Outcome chats;
    try (SteadyLoad load = new SteadyLoad(Digits.read(meshes.checkout().digitsTest()))) {
      digits = load.enter(mesh.client(1), MODEL_CLIENTS, false);
      chats =
          meshes
              .chats()
              .loop(mesh.node(1).httpPort(), CHAT_CLIENTS, ChatLoads.TOKENS, duration(scale));
    }
    digits.failures().stream().distinct().forEach(this::note);
    Readings readings =
        new Readings()
            .with("answers", (double) digits.answered())
            .with("chats", (double) chats.answered())
            .with("failed", (double) (digits.failed() + chats.failed()));
    if (mesh.node(1).isAlive()) {
      return readings.with("rss_mb", Footprint.residentMb(mesh.node(1)));
    }
    note("the node has ended\n" + mesh.logTails());
    return readings;
  }
}
