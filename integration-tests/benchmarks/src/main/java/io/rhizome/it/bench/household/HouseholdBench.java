// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.household;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.RowBenchmark;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.engine.RealOllama;
import io.rhizome.it.wan.WanBed;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Measures whether a mesh at home is ever worse than Ollama alone. */
public final class HouseholdBench extends RowBenchmark {
  public HouseholdBench(Scale scale) {
    super(scale);
  }

  @Override
  public String name() {
    return "household";
  }

  private int rounds() {
    return scale.of(12, 2);
  }

  @Override
  public List<String> method() {
    return """
    speed: a desktop and a laptop with mock Ollamas, of which the laptop's is ten times slower, and
    a third computer with connect. In each of %d rounds, each of twelve models gets a conversation of
    two turns, at the three computers in turn. A pause unloads all models after six conversations.
    best_ratio: the time to whole answers, over that of the faster choice at each moment. It includes
    the first chats, by which the mesh learns; learned_ratio leaves out the first round.
    alone_ratio: the time of the desktop's chats, over that of the same chats at an equal Ollama.
    alike: a corpus of requests goes to a real Ollama, to its node and to a paired connect.
    differences: answers that differ in a way that the reference's table does not list.
    copy: `model pull` between two real Ollamas over 100 Mbit/s, once with a cut of 3 s half-way.
    copy_ratio: the worse of the two times, over that of a TCP copy of the file with the same cut.
    """
        .formatted(rounds())
        .lines()
        .toList();
  }

  @Override
  public List<String> rows() {
    return List.of("speed", "alike", "copy");
  }

  @Override
  public void run(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException {
    for (String row : rows) {
      Optional<String> missing = missing(row);
      if (missing.isPresent()) {
        findings.skip(row, missing.get());
        continue;
      }
      System.out.println(row);
      Map<String, Double> readings =
          switch (row) {
            case "speed" -> SpeedRow.run(checkout, rounds());
            case "alike" -> AlikeRow.run(checkout);
            default -> CopyRow.run(checkout);
          };
      print(readings);
      findings.add(row, readings);
    }
  }

  private static Optional<String> missing(String row) throws IOException {
    if (!row.equals("speed") && !RealOllama.isInstalled()) {
      return Optional.of(RealOllama.MISSING);
    }
    return row.equals("copy") ? WanBed.missing() : Optional.empty();
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.reported("best_ratio", "speed.best_ratio"),
        findings.reported("alone_ratio", "speed.alone_ratio"),
        findings.highest("copy_ratio", "copy.whole_ratio", "copy.cut_ratio"),
        findings.none("differences", "alike.differences"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.reported("learned_ratio", "speed.learned_ratio"),
        findings.reported("slow_chats", "speed.slow_chats"),
        findings.none("wrong_digests", "copy.wrong_digests"));
  }
}
