// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Submits jobs of tensors and of chats at the job site, and checks their results. Thread-safe. */
final class JobWork {
  private static final int ITEMS = 40;

  /** A job of so many rows has blocks of four, and a last one of three. */
  private static final int ITEMS_IN_BLOCKS = 2_403;

  /** A chat item takes seconds, so that faults find jobs running. */
  private static final int LEAST_TOKENS = 60;

  private static final List<String> HOSTS = Layout.hostsAt(Layout.JOB_SITE);

  private final StormMesh mesh;
  private final History history;
  private final Duration retention;
  private final List<Job> accepted = new CopyOnWriteArrayList<>();
  private final Set<Job> finished = ConcurrentHashMap.newKeySet();
  private final Set<Job> recorded = ConcurrentHashMap.newKeySet();
  private final Set<String> tookLastJob = ConcurrentHashMap.newKeySet();
  private final AtomicInteger numbers = new AtomicInteger();

  /** The highest version in any result so far. Its rollout may still be on trial. */
  private final AtomicInteger latestVersion = new AtomicInteger();

  /** A job. Its version is the only one that may answer, or 0 if its name decides. */
  record Job(int number, long submittedMillis, int version, int items) {
    String id() {
      return "job-" + number;
    }

    boolean isChat() {
      return number % 2 == 1;
    }

    String model() {
      return isChat() ? Layout.JOB_CHAT_MODEL : Layout.PLACED_MODEL;
    }

    String line(int item) {
      return isChat()
          ? "{\"custom_id\":\"%d\",\"method\":\"POST\",\"url\":\"/v1/chat/completions\",\"body\":%s}"
              .formatted(item, Answers.chatRequest(model(), LEAST_TOKENS + item, false))
          : Answers.tensorRequest(input(item));
    }

    boolean isRight(int item, JsonNode result) {
      return isChat()
          ? result.findPath("content").asText().equals(Answers.chatText(LEAST_TOKENS + item))
          : Answers.isRightTensor(result, model(), input(item))
              && (version == 0 || result.path("model_version").asInt() == version);
    }

    int input(int item) {
      return Answers.input(number * ITEMS_IN_BLOCKS + item);
    }
  }

  /** Creates the work, whose jobs expire after the retention. */
  JobWork(StormMesh mesh, History history, Duration retention) {
    this.mesh = mesh;
    this.history = history;
    this.retention = retention;
  }

  /** Submits a job at any node of the site, and notes which earlier ones have finished. */
  void submitAnywhere() throws IOException, InterruptedException {
    String host = Layout.pick(HOSTS, ThreadLocalRandom.current());
    for (Job earlier : accepted) {
      if (!finished.contains(earlier) && findFlaw(earlier, host).isEmpty()) {
        finished.add(earlier);
      }
    }
    var _ = submit(host);
  }

  /** Returns the nodes that refuse a last job. A node that has taken one is not asked again. */
  List<String> findRefusals() throws IOException, InterruptedException {
    List<String> refusals = new ArrayList<>();
    for (String host : HOSTS) {
      if (!tookLastJob.contains(host)) {
        NodeCalls.Reply reply = submit(host);
        if (reply.isOk()) {
          tookLastJob.add(host);
        } else {
          refusals.add(host + ": " + reply.describe());
        }
      }
    }
    return refusals;
  }

  private NodeCalls.Reply submit(String host) throws IOException, InterruptedException {
    int number = numbers.getAndIncrement();
    // Every other job of tensors asks for version 2. One for version 1 would outlive its copies.
    int version = number % 4 == 0 && latestVersion.get() == 2 ? 2 : 0;
    int items = number % 8 == 2 && mesh.hasBlocks() ? ITEMS_IN_BLOCKS : ITEMS;
    Job job = new Job(number, history.nowMillis(), version, items);
    String path =
        "/v1/jobs?model=%s&id=%s&expires=%ds%s"
            .formatted(
                job.model(),
                job.id(),
                retention.toSeconds(),
                version == 0 ? "" : "&version=" + version);
    String lines = IntStream.range(0, items).mapToObj(job::line).collect(Collectors.joining("\n"));
    NodeCalls.Reply reply = mesh.at(host).post(path, lines);
    history.note(job.id() + " at " + host + ": " + (reply.isOk() ? "accepted" : reply.describe()));
    if (reply.isOk()) {
      accepted.add(job);
    }
    return reply;
  }

  int acceptedJobs() {
    return accepted.size();
  }

  /** Returns the flaws of accepted jobs at any node, except for finished jobs near their expiry. */
  List<String> findFlaws() throws IOException, InterruptedException {
    List<String> flaws = new ArrayList<>();
    for (Job job : accepted) {
      boolean isOld = history.nowMillis() - job.submittedMillis() > retention.toMillis() / 2;
      if (!isOld || !finished.contains(job)) {
        for (String host : HOSTS) {
          findFlaw(job, host).ifPresent(flaw -> flaws.add(job.id() + " at " + host + ": " + flaw));
        }
      }
    }
    return flaws;
  }

  private Optional<String> findFlaw(Job job, String host) throws IOException, InterruptedException {
    NodeCalls.Reply reply = mesh.at(host).get("/v1/jobs/" + job.id() + "/results");
    if (!reply.isOk()) {
      return Optional.of(reply.describe());
    }
    List<String> results = reply.body().lines().toList();
    if (results.size() != job.items()) {
      return Optional.of(results.size() + " results for " + job.items() + " items");
    }
    int oldest = Integer.MAX_VALUE;
    for (int item = 0; item < job.items(); item++) {
      JsonNode result = NodeCalls.parse(results.get(item));
      if (!job.isRight(item, result)) {
        return Optional.of(
            "item %d has %s, which is wrong or of a version that was not permitted"
                .formatted(item, results.get(item)));
      }
      latestVersion.accumulateAndGet(result.path("model_version").asInt(), Math::max);
      oldest = Math.min(oldest, result.path("model_version").asInt());
    }
    if (!job.isChat() && recorded.add(job)) {
      // The job's site may offload items to any other site of the zone.
      history.add(
          new Event.Version(
              job.id(), Layout.FOUNDERS, job.submittedMillis(), history.nowMillis(), oldest));
    }
    return Optional.empty();
  }
}
