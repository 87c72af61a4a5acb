// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Command;
import io.rhizome.it.Load;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.wan.ThreeSites;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * The clients and operators of a run. Each waits for its answer and then pauses, so a slow machine
 * gets fewer requests instead of a backlog.
 */
final class Workload implements AutoCloseable {
  /** The job store takes minutes to open on a busy machine. */
  private static final Duration START_LIMIT = Duration.ofMinutes(10);

  private final Load readers = new Load();
  private final Load writers = new Load();
  private final StormMesh mesh;
  private final History history;
  private final Deployment deployment;
  private final PolicyWork policy;
  private final JobWork jobs;
  private final PipelineWork pipeline;
  private final LogWatch logs;

  /** A client's operation, with its number from 0. */
  private interface Operation {
    void run(int number) throws IOException, InterruptedException;
  }

  Workload(StormMesh mesh, History history, Duration jobRetention) {
    this.mesh = mesh;
    this.history = history;
    deployment = new Deployment(mesh);
    policy = new PolicyWork(mesh, history);
    jobs = new JobWork(mesh, history, jobRetention);
    pipeline = new PipelineWork(mesh, history);
    logs = new LogWatch(mesh, history);
  }

  /**
   * Installs what the clients use, and starts them. The job store opens first, because its threads
   * yield to all others.
   */
  void start() throws IOException, InterruptedException {
    repeat(readers, 2, number -> logs.scan());
    deployment.install();
    repeat(writers, 15, number -> jobs.submitAnywhere());
    ModelClients models = new ModelClients(mesh, history);
    for (String host : Layout.HOSTS) {
      await("the first answers at " + host, () -> models.warmUp(host));
    }
    await("the first job", () -> jobs.acceptedJobs() > 0);
    for (String host : Layout.HOSTS) {
      repeat(readers, 2, number -> models.infer(host, Layout.PINNED_MODEL));
      if (!host.equals(Layout.BEHIND_NAT)) {
        repeat(readers, 2, number -> models.infer(host, Layout.PLACED_MODEL));
      }
      repeat(readers, 4, number -> models.chat(host));
      repeat(readers, 8, number -> policy.watch(host));
    }
    for (int i = 0; i < PolicyWork.WRITERS; i++) {
      int writer = i;
      repeat(writers, 5, number -> policy.write(writer, number));
    }
    repeat(writers, 20, policy::createAndRevokeKey);
    repeat(writers, 3, pipeline::publish);
  }

  private static void await(String state, Callable<Boolean> condition) {
    if (Double.isNaN(ThreeSites.secondsUntil(START_LIMIT, condition))) {
      throw new IllegalStateException("waited " + START_LIMIT.toSeconds() + " s for " + state);
    }
  }

  private void repeat(Load load, int pauseSeconds, Operation operation) {
    load.add(
        Duration.ofSeconds(pauseSeconds),
        number -> {
          try {
            operation.run(number);
          } catch (IOException | RuntimeException e) {
            history.violate("clients can read every answer", e + " at " + e.getStackTrace()[0]);
          }
          return true;
        });
  }

  /** Starts the rollout after a delay, and repeats its commands until they succeed. */
  void startRolloutAfter(Duration delay) {
    for (String host : Layout.FOUNDERS) {
      repeat(readers, 10, number -> watchRollout(host));
    }
    long dueMillis = history.nowMillis() + delay.toMillis();
    readers.add(
        Duration.ofSeconds(5),
        number -> {
          if (history.nowMillis() < dueMillis) {
            return true;
          }
          try {
            Command done = deployment.startRollout();
            history.note("rollout: " + done.out() + done.err());
            return done.exit() != 0;
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private void watchRollout(String host) throws IOException, InterruptedException {
    if (mesh.at(host).admin("rollouts").at("/rollouts/0/phase").asText().equals("COMPLETED")) {
      history.add(new Event.Completed(host, history.nowMillis()));
    }
  }

  /** Ends all writes, and records what the mesh then fails to restore. Requests go on meanwhile. */
  void checkRecovery() throws IOException, InterruptedException {
    writers.close();
    new RecoveryChecks(mesh, history, policy, jobs, pipeline).run();
    readers.close();
    logs.scan();
  }

  /** Returns the amount of work that was done, by which a run that tested nothing shows. */
  Readings readings() {
    List<Event> events = history.events();
    List<Event.Request> requests = History.select(events, Event.Request.class);
    long answered =
        requests.stream().filter(request -> request.outcome() == Event.Outcome.ANSWERED).count();
    return new Readings()
        .with("requests", requests.size())
        .with("answered", (double) answered)
        .with("writes", History.select(events, Event.Write.class).size())
        .with("revoked_keys", policy.revokedKeys())
        .with("jobs", jobs.acceptedJobs())
        .with("messages", pipeline.confirmedMessages())
        .with("alert_notices", mesh.webhook().alerts().size());
  }

  @Override
  public void close() {
    readers.stop();
    writers.close();
    readers.close();
  }
}
