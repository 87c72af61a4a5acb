// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** Repeatedly kills one of a model's two engines under load. A Route turns continuing off. */
final class EngineKillRow implements StreamRow {
  private static final String MODEL = "mortal";
  private static final int CLIENTS = 16;
  private static final int SLOTS = 4;
  private static final int PROMPT_TOKENS = 50;
  private static final int TOKENS = 20;
  private static final Duration BACK_LIMIT = Duration.ofSeconds(30);
  private static final Duration END_LIMIT = Duration.ofSeconds(10);

  /** The minimum time between kills. Later errors would count for the next kill. */
  private static final Duration LEAST_PAUSE = Duration.ofSeconds(2);

  @Override
  public String name() {
    return "kill";
  }

  private static int kills(Scale scale) {
    return scale.of(20, 6);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "two engines at two nodes, %d clients of a third one, more than there are slots; one engine at a"
            .formatted(CLIENTS),
        "time is killed (kill -9), %d times, and is back before the next; no continuing. failed_before_first:"
            .formatted(kills(scale)),
        "requests that ended with an error before their first token; mid_stream_error_s: the"
            + " longest time from a kill",
        "to the error event of a stream that had begun; silent_ends: streams that broke off without"
            + " one");
  }

  @Override
  public Readings run(EngineMesh mesh, Scale scale) throws IOException, InterruptedException {
    String[] settings = {
      "models=" + MODEL, "slots=" + SLOTS, "stepMillis=10", "prefillPerSecond=5000"
    };
    try (EngineProcess first = new EngineProcess(settings);
        EngineProcess second = new EngineProcess(settings)) {
      mesh.forbidContinuing(MODEL);
      mesh.attachAll(List.of(first.url(), second.url()), MODEL);
      EngineMesh.awaitAnswer(mesh.client(), mesh.port(EngineMesh.ENTRY), MODEL);
      Outcomes outcomes = new Outcomes();
      ChatRequest request = new ChatRequest(MODEL, 0, PROMPT_TOKENS, TOKENS);
      try (ChatLoop load =
          new ChatLoop(mesh.client(), mesh.port(EngineMesh.ENTRY), CLIENTS, request)) {
        for (int i = 0; i < kills(scale); i++) {
          awaitBothFull(first, second);
          kill(i % 2 == 0 ? first : second, load, outcomes);
        }
        int stuck = load.drain(END_LIMIT);
        outcomes.addEnded(load.ended());
        outcomes.silent += stuck;
      }
      mesh.detach(1, first);
      mesh.detach(2, second);
      return outcomes.readings();
    }
  }

  /** Waits until the mesh fully uses both engines, including the restarted one. */
  private static void awaitBothFull(EngineProcess first, EngineProcess second) {
    Awaitility.await("requests at both engines")
        .atMost(BACK_LIMIT)
        .until(() -> first.counters().running() == SLOTS && second.counters().running() == SLOTS);
  }

  private static void kill(EngineProcess engine, ChatLoop load, Outcomes outcomes)
      throws IOException, InterruptedException {
    outcomes.addEnded(load.ended());
    outcomes.waiting += engine.counters().waiting();
    outcomes.killedNanos = System.nanoTime();
    engine.kill();
    engine.restart();
    long left = outcomes.killedNanos + LEAST_PAUSE.toNanos() - System.nanoTime();
    TimeUnit.NANOSECONDS.sleep(left);
  }

  /** Counts of how requests ended. */
  private static final class Outcomes {
    private int taken;
    private long killedNanos;
    private int waiting;
    private int before;
    private int broken;
    private int silent;
    private double slowestSeconds;

    /**
     * Counts answers that ended since the last kill.
     *
     * @param ended all answers that have ended
     */
    void addEnded(List<Chat> ended) {
      for (Chat chat : ended.subList(taken, ended.size())) {
        if (chat.ending() == Chat.Ending.SILENT) {
          silent++;
        } else if (chat.ending() == Chat.Ending.ERROR && chat.tokens() == 0) {
          before++;
          System.out.println("  before the first token: " + chat.error());
        } else if (chat.ending() == Chat.Ending.ERROR) {
          broken++;
          slowestSeconds = Math.max(slowestSeconds, (chat.endNanos() - killedNanos) / 1e9);
        }
      }
      taken = ended.size();
    }

    Readings readings() {
      return new Readings()
          .with("answers", taken)
          .with("waiting_at_kills", waiting)
          .with("failed_before_first", before)
          .with("broken_streams", broken)
          .with("silent_ends", silent)
          .with("mid_stream_error_s", slowestSeconds);
    }
  }
}
