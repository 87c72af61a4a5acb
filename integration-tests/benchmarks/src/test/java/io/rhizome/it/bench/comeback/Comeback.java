// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.comeback;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Digits;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Stops a node after it has acknowledged some changes, and judges its return. Not thread-safe. */
final class Comeback {
  /** The time after {@code ready:} in which a node must serve. */
  static final Duration LIMIT = Duration.ofSeconds(60);

  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(5);

  private final String change;
  private final FiveNodes mesh;
  private final List<String> flaws = new ArrayList<>();
  private int stops;

  /** A stopped node, and what it has acknowledged. */
  record Stopped(WanNode node, String model, String key, String deletedKey) {}

  Comeback(String change, FiveNodes mesh) {
    this.change = change;
    this.mesh = mesh;
  }

  /** Has a node acknowledge a model and two changes of policy, and kills it. */
  Stopped stop(WanNode node) throws IOException, InterruptedException {
    return stop(node, model -> {});
  }

  /** Like {@link #stop(WanNode)}, with a step that follows the push of the node's model. */
  Stopped stop(WanNode node, Consumer<String> afterPush) throws IOException, InterruptedException {
    String name = change + "-" + ++stops;
    String model = "own-" + name;
    FiveNodes.operate(node, push(model));
    afterPush.accept(model);
    String key = FiveNodes.operate(node, "key", "create", "kept-" + name).out().strip();
    String deleted = FiveNodes.operate(node, "key", "create", "deleted-" + name).out().strip();
    FiveNodes.operate(node, "key", "rm", "deleted-" + name);
    node.process().kill();
    return new Stopped(node, model, key, deleted);
  }

  /** The command that pushes the digits model under a name. */
  String[] push(String model) {
    return Stream.concat(
            Digits.pushArguments(mesh.checkout.digitsModel(), model).stream(),
            Stream.of(Digits.steps()))
        .toArray(String[]::new);
  }

  /**
   * Gives a running peer a model that the stopped node has never heard of, and returns its name.
   */
  String pushToPeer(Stopped stopped) {
    String model = stopped.model().replace("own-", "peer-");
    FiveNodes.operate(mesh.other(List.of(stopped.node())), push(model));
    return model;
  }

  /** Starts the node, and judges its return. */
  void start(Stopped stopped) throws IOException, InterruptedException {
    start(stopped, pushToPeer(stopped), List.of());
  }

  /** Starts the node together with others, and judges its return. */
  void start(Stopped stopped, String peersModel, List<WanNode> others)
      throws IOException, InterruptedException {
    WanNode node = stopped.node();
    for (WanNode other : others) {
      other.process().start();
    }
    node.start();

    boolean tookDeletedKey = infer(node, stopped.model(), stopped.deletedKey()).isPresent();
    double seconds =
        ThreeSites.secondsUntil(
            LIMIT,
            () -> servesItself(stopped) && infer(node, peersModel, stopped.key()).isPresent());
    if (Double.isNaN(seconds)) {
      fail(
          node.name()
              + " does not serve both models; its problems: "
              + FiveNodes.admin(node, "problems")
              + "\n"
              + node.process().logTail());
    }

    checkLoss(
        tookDeletedKey || infer(node, stopped.model(), stopped.deletedKey()).isPresent(),
        "the deletion of a key");
    checkLoss(!servesItself(stopped), "its model or the new key");
    for (WanNode other : others) {
      other.awaitReady();
    }
  }

  private boolean servesItself(Stopped stopped) throws InterruptedException {
    return infer(stopped.node(), stopped.model(), stopped.key())
        .equals(Optional.of(stopped.node().name()));
  }

  /** Returns the node that has served a request, or empty if it failed. */
  private Optional<String> infer(WanNode entry, String model, String key)
      throws InterruptedException {
    try {
      HttpRequest request =
          entry
              .request("/v2/models/" + model + "/infer", key)
              .timeout(REQUEST_LIMIT)
              .POST(HttpRequest.BodyPublishers.ofFile(mesh.checkout.sevenImage()))
              .build();
      HttpResponse<String> answer =
          entry.http().send(request, HttpResponse.BodyHandlers.ofString());
      return answer.statusCode() == 200
          ? Optional.of(
              new ObjectMapper()
                  .readTree(answer.body())
                  .at("/parameters/rhizome_served_by")
                  .asText())
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /**
   * Records a flaw unless the node lists a problem of its own in time. Returns the problem's
   * remedy.
   */
  String expectProblem(WanNode node, String kind) {
    List<String> remedies = new ArrayList<>();
    expect(node.name() + " reports " + kind, () -> remedies.addAll(remediesOf(node, kind)));
    return remedies.stream().findFirst().orElse("");
  }

  /** Records a flaw unless a problem of the node ends in time. */
  void expectNoProblem(WanNode node, String kind) {
    expect(
        kind + " ends at " + node.name(),
        () ->
            FiveNodes.admin(node, "policy/status").has("role") && remediesOf(node, kind).isEmpty());
  }

  private static List<String> remediesOf(WanNode node, String kind) throws InterruptedException {
    return FiveNodes.admin(node, "problems")
        .path("problems")
        .valueStream()
        .filter(problem ->
            problem.path("kind").asText().equals(kind)
                && problem.path("subject").asText().equals(node.name()))
        .map(problem -> problem.path("remedy").asText())
        .toList();
  }

  /** Records a flaw unless something comes true in time. */
  void expect(String what, Callable<Boolean> condition) {
    if (Double.isNaN(ThreeSites.secondsUntil(LIMIT, condition))) {
      fail("it is not true that " + what);
    }
  }

  void fail(String why) {
    flaws.add(why);
  }

  private void checkLoss(boolean isLost, String what) {
    if (isLost) {
      fail("the node has lost " + what);
    }
  }

  List<String> flaws() {
    return List.copyOf(flaws);
  }
}
