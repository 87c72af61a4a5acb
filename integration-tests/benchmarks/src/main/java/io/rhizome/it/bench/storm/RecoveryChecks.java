// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.StatusRuntimeException;
import io.rhizome.simulator.invariants.Invariant;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ModelInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The state that a mesh must reach by itself once its faults and writes have ended. */
final class RecoveryChecks {
  /**
   * A problem about records that could not be written lasts ten minutes by design. Most runs
   * recover in two, and end then.
   */
  private static final Duration LIMIT = Duration.ofMinutes(12);

  private static final Duration PAUSE = Duration.ofSeconds(5);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(30);
  private static final int VOTERS = 3;

  private final StormMesh mesh;
  private final History history;
  private final Map<String, Check> checks = new LinkedHashMap<>();

  /** Returns all that keeps one invariant from holding. */
  private interface Check {
    List<String> findFlaws() throws IOException, InterruptedException;
  }

  RecoveryChecks(
      StormMesh mesh, History history, PolicyWork policy, JobWork jobs, PipelineWork pipeline) {
    this.mesh = mesh;
    this.history = history;
    checks.put("there is one leader", this::findWrongRoles);
    checks.put("each node takes a write", policy::findRefusals);
    checks.put("each node of the job site takes a job", jobs::findRefusals);
    checks.put("the rollout completes", this::findOpenRollouts);
    checks.put("the models have the wanted copies", this::findWrongCopies);
    checks.put("no problem remains", this::findProblems);
    checks.put("every alert is resolved", this::findOpenAlerts);
    checks.put("each message has its result", pipeline::findFlaws);
    checks.put("each job item has its result once", jobs::findFlaws);
    checks.put("all nodes have all writes and revocations", policy::findNodesBehind);
    checks.put(Invariant.RESIDENCY.text(), this::findForbiddenFiles);
  }

  /** Waits until all checks pass in one go. At the limit, records their flaws as violations. */
  void run() throws IOException, InterruptedException {
    long endMillis = history.nowMillis() + LIMIT.toMillis();
    String awaited = "";
    while (history.nowMillis() < endMillis) {
      Optional<Event.Violation> flaw = findFirstFlaw();
      if (flaw.isEmpty()) {
        history.announce("recovered");
        return;
      }
      history.note("not yet: " + flaw.get());
      if (!flaw.get().invariant().equals(awaited)) {
        awaited = flaw.get().invariant();
        history.announce("waiting until " + awaited);
      }
      Thread.sleep(PAUSE.toMillis());
    }
    for (Map.Entry<String, Check> check : checks.entrySet()) {
      check.getValue().findFlaws().forEach(flaw -> history.violate(check.getKey(), flaw));
    }
  }

  private Optional<Event.Violation> findFirstFlaw() throws IOException, InterruptedException {
    for (Map.Entry<String, Check> check : checks.entrySet()) {
      List<String> flaws = check.getValue().findFlaws();
      if (!flaws.isEmpty()) {
        return Optional.of(new Event.Violation(check.getKey(), flaws.get(0)));
      }
    }
    return Optional.empty();
  }

  /** Returns the nodes whose answer on an admin path is missing, or does not meet the condition. */
  private List<String> findAnswers(String path, Predicate<JsonNode> isRight)
      throws IOException, InterruptedException {
    List<String> flaws = new ArrayList<>();
    for (String host : Layout.HOSTS) {
      JsonNode answer = mesh.at(host).admin(path);
      if (answer.isMissingNode() || !isRight.test(answer)) {
        flaws.add(host + " answers " + path + " with '" + answer + "'");
      }
    }
    return flaws;
  }

  private List<String> findWrongRoles() throws IOException, InterruptedException {
    Map<String, String> roles = new TreeMap<>();
    for (String host : Layout.HOSTS) {
      roles.put(host, mesh.at(host).admin("policy/status").path("role").asText());
    }
    boolean right =
        Collections.frequency(roles.values(), "LEADER") == 1
            && Collections.frequency(roles.values(), "VOTER") == VOTERS - 1
            && Collections.frequency(roles.values(), "FOLLOWER") == roles.size() - VOTERS;
    return right ? List.of() : List.of(roles.toString());
  }

  private List<String> findOpenRollouts() throws IOException, InterruptedException {
    return findAnswers(
        "rollouts", answer -> answer.at("/rollouts/0/phase").asText().equals("COMPLETED"));
  }

  private List<String> findProblems() throws IOException, InterruptedException {
    return findAnswers(
        "problems",
        answer -> answer.required("problems").isEmpty() && answer.required("missing").isEmpty());
  }

  private List<String> findWrongCopies() throws IOException, InterruptedException {
    Map<String, Integer> wanted =
        Map.of(
            Layout.PINNED_MODEL + ":1", Layout.PINNED_HOSTS.size(),
            Layout.PLACED_MODEL + ":2", Layout.PLACED_COPIES,
            Layout.CHAT_MODEL + ":1", Layout.ENGINE_HOSTS.size(),
            Layout.JOB_CHAT_MODEL + ":1", Layout.ENGINE_HOSTS.size());
    List<String> flaws = new ArrayList<>();
    for (String host : Layout.HOSTS) {
      try {
        Map<String, Integer> copies = new TreeMap<>();
        for (ModelInfo model : listModels(host)) {
          if (model.getReadyOnCount() > 0) {
            copies.merge(
                model.getName() + ":" + model.getVersion(), model.getReadyOnCount(), Integer::sum);
          }
        }
        if (!copies.equals(wanted)) {
          flaws.add(host + " knows of the copies " + copies);
        }
      } catch (StatusRuntimeException e) {
        flaws.add(host + " lists no models: " + e.getMessage());
      }
    }
    return flaws;
  }

  private List<ModelInfo> listModels(String host) throws IOException, InterruptedException {
    return mesh.node(host)
        .client()
        .admin(CALL_LIMIT)
        .listModels(ListModelsRequest.getDefaultInstance())
        .getModelsList();
  }

  /** Stored files outlast an unload, so this also finds a copy that was there only for a while. */
  private List<String> findForbiddenFiles() throws IOException, InterruptedException {
    String outsider = mesh.node(Layout.BEHIND_NAT).process().key().id().toString();
    return listModels(Layout.BEHIND_NAT).stream()
        .filter(model -> model.getName().equals(Layout.PLACED_MODEL))
        .filter(model ->
            model.getStoredOnList().contains(outsider) || model.getReadyOnList().contains(outsider))
        .map(model -> Layout.BEHIND_NAT + " has version " + model.getVersion())
        .toList();
  }

  private List<String> findOpenAlerts() throws IOException, InterruptedException {
    Map<String, JsonNode> lastNotices = new TreeMap<>();
    for (JsonNode notice : mesh.webhook().alerts()) {
      lastNotices.put(notice.required("fingerprint").asText(), notice);
    }
    List<String> flaws = findAnswers("alerts", answer -> answer.required("alerts").isEmpty());
    lastNotices.values().stream()
        .filter(notice -> !notice.required("status").asText().equals("resolved"))
        .forEach(notice -> flaws.add("the webhook's last notice is " + notice));
    return flaws;
  }
}
