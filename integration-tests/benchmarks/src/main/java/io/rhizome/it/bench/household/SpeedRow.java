// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.household;

import io.rhizome.it.Checkout;
import io.rhizome.it.household.Household;
import io.rhizome.it.household.OnDemandOllama;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** Times chats at all three computers, between a fast and a ten times slower mock Ollama. */
final class SpeedRow {
  private static final int SLOWNESS = 10;
  private static final int TURNS = 2;
  private static final int CONVERSATIONS_BETWEEN_PAUSES = 6;

  private final Household home;
  private final OnDemandOllama fast;
  private final OnDemandOllama slow;

  /** An Ollama like the fast one, which is called directly. */
  private final OnDemandOllama alone;

  private final List<Chat> chats = new ArrayList<>();

  /** One turn. {@code aloneNanos} is 0 unless it was typed at the desktop. */
  private record Chat(int round, long nanos, long bestNanos, long aloneNanos) {}

  private SpeedRow(Household home, OnDemandOllama fast, OnDemandOllama slow, OnDemandOllama alone) {
    this.home = home;
    this.fast = fast;
    this.slow = slow;
    this.alone = alone;
  }

  static Map<String, Double> run(Checkout checkout, int rounds)
      throws IOException, InterruptedException {
    try (OnDemandOllama fast = new OnDemandOllama(1);
        OnDemandOllama slow = new OnDemandOllama(SLOWNESS);
        OnDemandOllama alone = new OnDemandOllama(1);
        Household home = new Household(checkout)) {
      home.found(fast.url());
      home.join(slow.url());
      home.connect();
      home.awaitOnBoth("m1-8b");
      SpeedRow row = new SpeedRow(home, fast, slow, alone);
      for (int round = 0; round < rounds; round++) {
        row.playRound(round);
      }
      return row.readings();
    }
  }

  private void playRound(int round) throws IOException, InterruptedException {
    Household.Computer[] computers = Household.Computer.values();
    for (int i = 0; i < OnDemandOllama.MODELS.size(); i++) {
      if (i % CONVERSATIONS_BETWEEN_PAUSES == 0) {
        pause();
      }
      Household.Computer computer = computers[(i + round) % computers.length];
      String model = OnDemandOllama.MODELS.get(i);
      for (int turn = 1; turn <= TURNS; turn++) {
        String text = "Question %d of round %d? ".formatted(i, round).repeat(4 * turn);
        long bestNanos = Math.min(fast.answerNanos(model), slow.answerNanos(model));
        long nanos = time(home.url(computer), model, text);
        long aloneNanos =
            computer == Household.Computer.DESKTOP ? time(alone.url(), model, text) : 0;
        chats.add(new Chat(round, nanos, bestNanos, aloneNanos));
      }
    }
  }

  /** Unloads all models, and waits until the mesh has noticed, as it has after a real pause. */
  private void pause() {
    List.of(fast, slow, alone).forEach(OnDemandOllama::unloadAll);
    for (Household.Computer computer : Household.Computer.values()) {
      Household.await("no loaded model", () -> !home.get(computer, "/api/ps").contains(":8b"));
    }
  }

  private long time(String url, String model, String text)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    HttpResponse<String> answer = home.chat(url, model, text);
    if (!answer.body().contains("\"done\":true")) {
      throw new IOException(
          "a chat at %s got %d: %s".formatted(url, answer.statusCode(), answer.body()));
    }
    return System.nanoTime() - startNanos;
  }

  private Map<String, Double> readings() {
    Map<String, Double> readings = new LinkedHashMap<>();
    readings.put("best_ratio", ratio(chat -> true, Chat::bestNanos));
    readings.put("learned_ratio", ratio(chat -> chat.round() > 0, Chat::bestNanos));
    readings.put("alone_ratio", ratio(chat -> chat.aloneNanos() > 0, Chat::aloneNanos));
    readings.put("chats", (double) chats.size());
    readings.put("slow_chats", (double) slow.chats());
    return readings;
  }

  private double ratio(Predicate<Chat> counted, ToLongFunction<Chat> reference) {
    List<Chat> some = chats.stream().filter(counted).toList();
    return (double) some.stream().mapToLong(Chat::nanos).sum()
        / some.stream().mapToLong(reference).sum();
  }
}
