// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.BlockingCalls;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.jobs.DailyWindow;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.policy.access.Role;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.FakeJobs;
import io.rhizome.node.serving.ports.grpc.AccessGuard;
import io.rhizome.scheduler.Holders;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobRequest;
import io.rhizome.v1.JobResult;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.JobSpec;
import io.rhizome.v1.ListJobsRequest;
import io.rhizome.v1.ReadResultsRequest;
import io.rhizome.v1.SubmitJobRequest;
import io.rhizome.v1.UploadInfo;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Jobs over gRPC, where clients need keys. */
class JobServiceTest {
  private static final Metadata.Key<String> RETRY =
      Metadata.Key.of("grpc-retry-pushback-ms", Metadata.ASCII_STRING_MARSHALLER);

  @TempDir Path dir;
  private final TestPolicy policy = new TestPolicy(0);
  private final FakeJobs jobs = new FakeJobs();
  private final BlockingQueue<Runnable> timers = new LinkedBlockingQueue<>();
  private final ExecutorService blocking = Executors.newFixedThreadPool(2);
  private JobService service;
  private Server server;
  private ManagedChannel channel;
  private String acme;
  private volatile boolean busy;
  private volatile long embedderVersion;

  @BeforeEach
  void start() throws Exception {
    Identity identity = Identity.loadOrCreate(dir.resolve("node.key"));
    Roster roster =
        new Roster(List.of(Roster.Entry.of("node-1", identity, new TreeMap<>())), List.of());
    Access access =
        Access.watching(policy.store(), "eu", System::nanoTime, System::currentTimeMillis);
    OperatorProofs proofs =
        new OperatorProofs(identity.nodeId(), EnrollmentFixtures.of(roster), System::nanoTime);
    Timers manual =
        (task, delayNanos) -> {
          timers.add(task);
          return () -> timers.remove(task);
        };
    service =
        new JobService(
            new TenantJobs(
                jobs,
                access,
                ModelNames.watching(policy.store(), model -> Holders.NONE),
                name -> name,
                name -> name.equals("minilm") ? embedderVersion : 0,
                NodeRuntime.system()),
            () -> manual,
            task -> {
              if (busy) {
                throw new RejectedExecutionException();
              }
              task.run();
            });
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .directExecutor()
            .addService(service.definition())
            .intercept(
                new AccessGuard(
                    new PortAuthenticator(access, true), proofs, JobService.PERMISSIONS));
    builder.callExecutor(BlockingCalls.of(JobServiceGrpc.getServiceDescriptor(), blocking));
    server = builder.build().start();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
    acme = policy.key("acme", Role.CLIENT);
  }

  @AfterEach
  void stop() throws Exception {
    channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    blocking.shutdownNow();
  }

  private JobServiceGrpc.JobServiceBlockingV2Stub as(@Nullable String key) {
    Metadata headers = new Metadata();
    if (key != null) {
      headers.put(Metadata.Key.of("x-api-key", Metadata.ASCII_STRING_MARSHALLER), key);
    }
    return JobServiceGrpc.newBlockingV2Stub(channel)
        .withDeadlineAfter(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static JobSpec spec(String id) {
    return JobSpec.newBuilder().setId(id).setModel("echo").build();
  }

  private static SubmitJobRequest item(int number) {
    return SubmitJobRequest.newBuilder()
        .setItem(
            ModelInferRequest.newBuilder()
                .addRawInputContents(ByteString.copyFrom(new byte[] {(byte) number})))
        .build();
  }

  private JobInfo submit(@Nullable String key, JobSpec spec, int from, int to) throws Exception {
    BlockingClientCall<SubmitJobRequest, JobInfo> call = as(key).submitJob();
    boolean open = call.write(SubmitJobRequest.newBuilder().setSpec(spec).build());
    for (int i = from; open && i < to; i++) {
      open = call.write(item(i));
    }
    call.halfClose();
    JobInfo answer = call.read();
    if (answer == null) {
      throw new AssertionError("no answer");
    }
    return answer;
  }

  @Test
  void anEmbeddersJobKeepsTheVersionOfItsFirstSubmission() throws Exception {
    JobSpec vectors = spec("a").toBuilder().setModel("minilm").build();
    assertThat(submit(acme, vectors.toBuilder().setId("early").build(), 0, 1).getVersion())
        .as("before the first push")
        .isZero();
    embedderVersion = 1;
    assertThat(submit(acme, vectors, 0, 1).getVersion()).isEqualTo(1);

    embedderVersion = 2;

    assertThat(submit(acme, vectors, 0, 1).getVersion()).isEqualTo(1);
    assertThat(submit(acme, vectors.toBuilder().setId("b").build(), 0, 1).getVersion())
        .isEqualTo(2);
    assertThat(
            submit(acme, vectors.toBuilder().setId("c").setVersion(1).build(), 0, 1).getVersion())
        .isEqualTo(1);
    assertThat(submit(acme, spec("d"), 0, 1).getVersion()).as("no embedder").isZero();
  }

  private static JobRequest named(String id) {
    return JobRequest.newBuilder().setId(id).build();
  }

  private static Metadata refused(Status.Code code, String words, ThrowingCallable call) {
    List<Metadata> trailers = new ArrayList<>();
    assertThatThrownBy(call)
        .satisfies(failure -> {
          Status status = Status.fromThrowable(failure);
          assertThat(status.getCode()).isEqualTo(code);
          assertThat(status.getDescription()).contains(words);
          Metadata with = Status.trailersFromThrowable(failure);
          trailers.add(with == null ? new Metadata() : with);
        })
        .isInstanceOfAny(StatusException.class, StatusRuntimeException.class);
    return trailers.get(0);
  }

  @Test
  void aJobIsAcceptedWithItsItemsForTheTenantOfTheKey() throws Exception {
    JobSpec spec = spec("a").toBuilder().setPriority(7).setVersion(3).setExpiresSeconds(60).build();

    JobInfo info = submit(acme, spec, 0, 100);

    assertThat(info.getItems()).isEqualTo(100);
    assertThat(info.getTenant()).isEqualTo("acme");
    assertThat(info.getState()).isEqualTo("RUNNING");
    assertThat(info.getPriority()).isEqualTo(7);
    assertThat(info.getVersion()).isEqualTo(3);
    assertThat(jobs.spec("a").expires()).hasSeconds(60);
    assertThat(info.getExpiresMillis()).as("it runs").isZero();
    assertThat(info.getWaitingList()).containsExactly("no node is free");
    assertThat(ModelInferRequest.parseFrom(jobs.items("a").get(99))).isEqualTo(item(99).getItem());
    assertThat(as(acme).getJob(named("a"))).isEqualTo(info);
    assertThat(as(acme).listJobs(ListJobsRequest.getDefaultInstance()).getJobsList())
        .containsExactly(info);
  }

  @Test
  void closesAnIdleUploadAndKeepsItsItems() throws Exception {
    BlockingClientCall<SubmitJobRequest, JobInfo> call = as(acme).submitJob();
    assertThat(call.write(SubmitJobRequest.newBuilder().setSpec(spec("a")).build())).isTrue();
    assertThat(call.write(item(0))).isTrue();
    await().until(() -> jobs.arrived("a") == 1);

    passTime();
    assertThat(call.write(item(1))).describedAs("it had said something").isTrue();
    await().until(() -> jobs.arrived("a") == 2);
    busy = true;
    passTime();
    busy = false;
    passTime();
    passTime();

    refused(Status.Code.UNAVAILABLE, "idle for a minute", call::read);
    UploadInfo kept = as(acme).getUpload(named("a"));
    assertThat(kept.getItems()).isEqualTo(2);
  }

  @Test
  void storesAndReportsPlacementOptions() throws Exception {
    JobSpec spec =
        spec("a").toBuilder()
            .setObjective("energy")
            .setWindow("22:00-06:00 Europe/Rome")
            .setOnMains(true)
            .build();

    JobInfo info = submit(acme, spec, 0, 1);
    JobInfo usual = submit(acme, spec("b"), 0, 1);

    assertThat(info.getObjective()).isEqualTo("energy");
    assertThat(info.getWindow()).isEqualTo("22:00-06:00 Europe/Rome");
    assertThat(info.getOnMains()).isTrue();
    assertThat(info.getFromSite()).isEmpty();
    assertThat(jobs.spec("a").source()).isEqualTo(new JobSource("eu", ""));
    assertThat(jobs.spec("a").placement())
        .isEqualTo(
            new JobPlacement(
                JobPlacement.Objective.ENERGY,
                Optional.of(DailyWindow.parse("22:00-06:00 Europe/Rome")),
                true));
    assertThat(usual.getObjective()).isEqualTo("latency");
    assertThat(usual.getWindow()).isEmpty();
    assertThat(jobs.spec("b").placement()).isEqualTo(JobPlacement.ANY);
  }

  @Test
  void resumesAnInterruptedUpload() throws Exception {
    jobs.breakAt(3);
    Metadata trailers =
        refused(Status.Code.UNAVAILABLE, "majority", () -> submit(acme, spec("a"), 0, 5));
    assertThat(trailers.containsKey(RETRY)).isTrue();
    assertThat(as(acme).getUpload(named("a")).getItems()).isEqualTo(3);

    submit(acme, spec("a").toBuilder().setFirstItem(3).build(), 3, 5);

    assertThat(jobs.items("a")).hasSize(5);
    assertThat(as(acme).getUpload(named("a")).getItems()).isEqualTo(5);
  }

  @Test
  void resubmissionIsIdempotentAndRejectsAConflictingJob() throws Exception {
    JobInfo first = submit(acme, spec("a"), 0, 2);

    assertThat(submit(acme, spec("a"), 0, 2)).isEqualTo(first);
    refused(
        Status.Code.ALREADY_EXISTS,
        "another job",
        () -> submit(acme, spec("a").toBuilder().setPriority(1).build(), 0, 2));
  }

  @ParameterizedTest
  @CsvSource({
    "NOT_FOUND,NOT_FOUND,false",
    "CONFLICT,ALREADY_EXISTS,false",
    "INVALID,INVALID_ARGUMENT,false",
    "FORBIDDEN,PERMISSION_DENIED,false",
    "TOO_LARGE,RESOURCE_EXHAUSTED,false",
    "FULL,RESOURCE_EXHAUSTED,true",
    "UNAVAILABLE,UNAVAILABLE,true"
  })
  void mapsFailuresToStatusesAndRetryHints(
      JobException.Code code, Status.Code status, boolean retry) {
    jobs.fail(code);

    Metadata trailers = refused(status, "", () -> submit(acme, spec("a"), 0, 1));

    assertThat(trailers.containsKey(RETRY)).isEqualTo(retry);
    refused(status, "", () -> as(acme).getJob(named("a")));
  }

  @Test
  void rejectsInvalidRequestsWithAReason() throws Exception {
    refused(Status.Code.INVALID_ARGUMENT, "job id", () -> submit(acme, spec("not an id"), 0, 1));
    refused("priority", spec -> spec.setPriority(10));
    refused("expires", spec -> spec.setExpiresSeconds(-1));
    refused("365 days", spec -> spec.setExpiresSeconds(Duration.ofDays(366).toSeconds()));
    refused("first_item", spec -> spec.setFirstItem(-1));
    refused("objective: ", spec -> spec.setObjective("speed"));
    refused("window: ", spec -> spec.setWindow("at night"));
    refused(Status.Code.INVALID_ARGUMENT, "at least one", () -> submit(acme, spec("a"), 0, 0));
    BlockingClientCall<SubmitJobRequest, JobInfo> call = as(acme).submitJob();
    call.write(item(0));
    refused(Status.Code.INVALID_ARGUMENT, "first message", call::read);
  }

  private void refused(String words, UnaryOperator<JobSpec.Builder> change) {
    JobSpec changed = change.apply(spec("refused").toBuilder()).build();
    refused(Status.Code.INVALID_ARGUMENT, words, () -> submit(acme, changed, 0, 1));
  }

  @Test
  void aTenantNeitherSeesNorChangesAnothersJobs() throws Exception {
    submit(acme, spec("a"), 0, 1);
    String other = policy.key("other", Role.CLIENT);

    assertThat(as(other).listJobs(ListJobsRequest.getDefaultInstance()).getJobsList()).isEmpty();
    List<ThrowingCallable> calls =
        List.of(
            () -> as(other).getJob(named("a")),
            () -> as(other).getUpload(named("a")),
            () -> as(other).cancelJob(named("a")),
            () -> as(other).retryJob(named("a")),
            () -> as(other).watchJob(named("a")).read(),
            () -> as(other).readResults(ReadResultsRequest.newBuilder().setId("a").build()).read());
    for (ThrowingCallable call : calls) {
      refused(Status.Code.NOT_FOUND, "no job has the id 'a'", call);
    }
    refused(Status.Code.NOT_FOUND, "no job has the id 'b'", () -> as(other).getJob(named("b")));
    refused(Status.Code.ALREADY_EXISTS, "", () -> submit(other, spec("a"), 0, 1));
    assertThat(as(acme).getJob(named("a")).getState()).isEqualTo("RUNNING");
  }

  @Test
  void checksKeyAndModelAccessOnSubmitAndRetry() throws Exception {
    String viewer = policy.key("acme", Role.VIEWER);
    refused(Status.Code.UNAUTHENTICATED, "API key", () -> submit(null, spec("a"), 0, 1));
    refused(Status.Code.PERMISSION_DENIED, "viewer", () -> submit(viewer, spec("a"), 0, 1));
    submit(acme, spec("a"), 0, 1);

    policy.put("Tenant", "acme", "{\"models\":[\"digits\"]}");

    refused(Status.Code.PERMISSION_DENIED, "'echo'", () -> submit(acme, spec("b"), 0, 1));
    refused(Status.Code.PERMISSION_DENIED, "'echo'", () -> as(acme).retryJob(named("a")));
    assertThat(as(acme).cancelJob(named("a")).getState()).isEqualTo("CANCELLED");
  }

  @Test
  void anAliasIsAuthorizedAsItsTargetModel() throws Exception {
    policy.put("Tenant", "acme", "{\"models\":[\"echo\"]}");
    policy.put("Model", "live", "{\"model\":\"echo\",\"versions\":[3]}");

    submit(acme, spec("a").toBuilder().setModel("live").build(), 0, 1);

    assertThat(jobs.spec("a").model()).isEqualTo("live");
    refused(
        Status.Code.NOT_FOUND,
        "to version 4",
        () -> submit(acme, spec("b").toBuilder().setModel("live").setVersion(4).build(), 0, 1));
  }

  @Test
  void aSubmissionCountsAsARequestUntilItEnds() throws Exception {
    policy.put("Tenant", "acme", "{\"concurrency\":1}");
    for (int i = 0; i < 3; i++) {
      submit(acme, spec("a" + i), 0, 1);
      refused(
          Status.Code.INVALID_ARGUMENT, "at least one", () -> submit(acme, spec("empty"), 0, 0));
    }
    BlockingClientCall<SubmitJobRequest, JobInfo> open = as(acme).submitJob();
    open.write(SubmitJobRequest.newBuilder().setSpec(spec("open")).build());
    open.write(item(0));
    await().until(() -> jobs.arrived("open") > 0);

    refused(Status.Code.RESOURCE_EXHAUSTED, "as many", () -> submit(acme, spec("b"), 0, 1));
    open.halfClose();
    assertThat(open.read()).isNotNull();
    submit(acme, spec("b"), 0, 1);
  }

  @Test
  void enforcesATenantsLimitOfActiveJobs() throws Exception {
    policy.put("Tenant", "acme", "{\"jobs\":1}");
    JobInfo first = submit(acme, spec("a"), 0, 1);

    Metadata trailers =
        refused(Status.Code.RESOURCE_EXHAUSTED, "1 jobs", () -> submit(acme, spec("b"), 0, 1));

    assertThat(trailers.containsKey(RETRY)).isTrue();
    assertThat(submit(acme, spec("a"), 0, 1)).isEqualTo(first);
    jobs.failItem("a", 0, "too dark");
    assertThat(submit(acme, spec("b"), 0, 1).getId()).isEqualTo("b");
  }

  @Test
  void anUploadInProgressCountsTowardsTheJobLimit() throws Exception {
    policy.put("Tenant", "acme", "{\"jobs\":1}");
    BlockingClientCall<SubmitJobRequest, JobInfo> open = as(acme).submitJob();
    open.write(SubmitJobRequest.newBuilder().setSpec(spec("open")).build());
    open.write(item(0));
    await().until(() -> jobs.arrived("open") > 0);

    refused(Status.Code.RESOURCE_EXHAUSTED, "1 jobs", () -> submit(acme, spec("b"), 0, 1));

    open.halfClose();
    assertThat(open.read()).isNotNull();
    jobs.failItem("open", 0, "too dark");
    submit(acme, spec("b"), 0, 1);
    refused(Status.Code.RESOURCE_EXHAUSTED, "1 jobs", () -> as(acme).retryJob(named("open")));
  }

  @Test
  void rechecksTheJobLimitWhenAnUploadCompletes() throws Exception {
    policy.put("Tenant", "acme", "{\"jobs\":1}");
    BlockingClientCall<SubmitJobRequest, JobInfo> open = as(acme).submitJob();
    open.write(SubmitJobRequest.newBuilder().setSpec(spec("open")).build());
    open.write(item(0));
    await().until(() -> jobs.arrived("open") > 0);
    jobs.add(
        new io.rhizome.node.jobs.JobSpec(
            new JobId("elsewhere"), "acme", "echo", 0, 0, Duration.ofHours(1)),
        1);

    open.halfClose();

    refused(Status.Code.RESOURCE_EXHAUSTED, "1 jobs", open::read);
  }

  @Test
  void enforcesATenantsMaximumJobPriority() throws Exception {
    policy.put("Tenant", "acme", "{\"jobPriority\":3}");

    submit(acme, spec("a").toBuilder().setPriority(3).build(), 0, 1);

    refused("may have 3 at most, not 4", spec -> spec.setPriority(4));
  }

  @Test
  void aWatchReportsEachChangeUntilTheJobEnds() throws Exception {
    submit(acme, spec("a"), 0, 2);
    BlockingClientCall<?, JobInfo> watch = as(acme).watchJob(named("a"));

    assertThat(read(watch).getDone()).isZero();
    passTime();
    jobs.failItem("a", 0, "too dark");
    passTime();
    assertThat(read(watch).getFailed()).isEqualTo(1);
    jobs.answer("a", 1, ModelInferResponse.getDefaultInstance());
    passTime();
    assertThat(read(watch).getState()).isEqualTo("DONE");
    assertThat(watch.read()).isNull();
  }

  /** Runs the open watch's next poll synchronously. */
  private void passTime() throws Exception {
    Runnable task = timers.poll(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    if (task == null) {
      throw new AssertionError("nobody waits");
    }
    task.run();
  }

  private static JobInfo read(BlockingClientCall<?, JobInfo> watch) throws Exception {
    JobInfo info = watch.read();
    if (info == null) {
      throw new AssertionError("the watch ended");
    }
    return info;
  }

  private void deleteKey(String key) {
    policy.delete(ApiKey.KIND, key.split("[.]", -1)[1]);
  }

  @Test
  void aWatchOfAnUnchangedJobEndsWhenItsKeyIsDeleted() throws Exception {
    submit(acme, spec("a"), 0, 1);
    BlockingClientCall<?, JobInfo> watch = as(acme).watchJob(named("a"));
    assertThat(read(watch).getId()).isEqualTo("a");

    deleteKey(acme);
    passTime();

    refused(Status.Code.UNAUTHENTICATED, "key is not valid", watch::read);
  }

  @Test
  void anUploadIsNotAcceptedAfterItsKeyIsDeleted() throws Exception {
    BlockingClientCall<SubmitJobRequest, JobInfo> call = as(acme).submitJob();
    assertThat(call.write(SubmitJobRequest.newBuilder().setSpec(spec("a")).build())).isTrue();
    assertThat(call.write(item(0))).isTrue();
    await().until(() -> jobs.arrived("a") == 1);

    deleteKey(acme);
    call.halfClose();

    refused(Status.Code.UNAUTHENTICATED, "key is not valid", call::read);
    assertThat(jobs.list()).isEmpty();
  }

  @Test
  void resultsStopAfterTheirKeyIsDeleted() throws Exception {
    submit(acme, spec("a"), 0, 1);
    jobs.answer("a", 0, ModelInferResponse.getDefaultInstance());
    jobs.onStatus(() -> deleteKey(acme));

    BlockingClientCall<?, JobResult> results =
        as(acme).readResults(ReadResultsRequest.newBuilder().setId("a").build());

    refused(Status.Code.UNAUTHENTICATED, "key is not valid", results::read);
  }

  @Test
  void watchesEndWhenTheNodeLeaves() throws Exception {
    submit(acme, spec("a"), 0, 1);
    BlockingClientCall<?, JobInfo> watch = as(acme).watchJob(named("a"));
    assertThat(read(watch).getId()).isEqualTo("a");

    service.endWatches();
    passTime();

    refused(Status.Code.UNAVAILABLE, "draining", watch::read);
  }

  @Test
  void limitsTheNumberOfWatchesPerNode() throws Exception {
    submit(acme, spec("a"), 0, 1);
    List<BlockingClientCall<?, JobInfo>> open = new ArrayList<>();
    for (int i = 0; i < JobWatches.MAX; i++) {
      BlockingClientCall<?, JobInfo> watch = as(acme).watchJob(named("a"));
      assertThat(read(watch).getId()).isEqualTo("a");
      open.add(watch);
    }

    Metadata trailers =
        refused(
            Status.Code.RESOURCE_EXHAUSTED, "watches", () -> as(acme).watchJob(named("a")).read());

    assertThat(trailers.containsKey(RETRY)).isTrue();
    open.forEach(watch -> watch.cancel("seen enough", null));
  }

  @Test
  void returnsResultsInOrderAndCanFilterForFailures() throws Exception {
    submit(acme, spec("a"), 0, 50);
    ModelInferResponse answer = ModelInferResponse.newBuilder().setModelName("echo").build();
    for (int i = 0; i < 40; i++) {
      jobs.answer("a", i, answer);
    }
    jobs.failItem("a", 17, "too dark");
    jobs.failItem("a", 49, "too small");

    List<JobResult> all = results(ReadResultsRequest.newBuilder().setId("a").setFirstItem(10));
    List<JobResult> failed =
        results(ReadResultsRequest.newBuilder().setId("a").setFailedOnly(true));

    assertThat(all).hasSize(31);
    assertThat(all.get(0)).isEqualTo(JobResult.newBuilder().setItem(10).setAnswer(answer).build());
    assertThat(all.get(7))
        .isEqualTo(JobResult.newBuilder().setItem(17).setError("too dark").build());
    assertThat(failed).extracting(JobResult::getItem).containsExactly(17, 49);
    assertThat(as(acme).retryJob(named("a")).getFailed()).isZero();
    assertThat(results(ReadResultsRequest.newBuilder().setId("a").setFailedOnly(true))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1 | row 0, column 'age': 0 is unknown  | row 2, column 'age': 0 is unknown
          1 | text 0 has too many tokens         | text 2 has too many tokens
          1 | input 'pixels': image 0: not a PNG | input 'pixels': image 2: not a PNG
          1 | row 0, column 'a': row 0 is no age | row 2, column 'a': row 0 is no age
          1 | the engine lacks row 0             | the engine lacks row 0
          5 | row 0, column 'age': 0 is unknown  | row 0, column 'age': 0 is unknown
          """)
  void theErrorOfAnItemOfOneRowNamesTheItemsNumber(int rows, String stored, String shown)
      throws Exception {
    SubmitJobRequest.Builder item = item(0).toBuilder();
    var input = item.getItemBuilder().addInputsBuilder();
    input.setName("x").addShape(rows).addShape(2_000);
    // The elements reach beyond the start of the request, which is all that is read.
    input.getContentsBuilder().addAllFp32Contents(Collections.nCopies(rows * 2_000, 1f));
    BlockingClientCall<SubmitJobRequest, JobInfo> call = as(acme).submitJob();
    assertThat(call.write(SubmitJobRequest.newBuilder().setSpec(spec("a")).build())).isTrue();
    for (int i = 0; i < 3; i++) {
      assertThat(call.write(item.build())).isTrue();
    }
    call.halfClose();
    assertThat(call.read()).isNotNull();
    jobs.failItem("a", 2, stored);

    assertThat(results(ReadResultsRequest.newBuilder().setId("a")))
        .extracting(JobResult::getError)
        .containsExactly(shown);
  }

  private List<JobResult> results(ReadResultsRequest.Builder request) throws Exception {
    BlockingClientCall<?, JobResult> call = as(acme).readResults(request.build());
    List<JobResult> results = new ArrayList<>();
    for (JobResult result = call.read(); result != null; result = call.read()) {
      results.add(result);
    }
    return results;
  }
}
