// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.text.MessageJson;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.ResultPages;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.node.serving.ports.rest.AdminCalls;
import io.rhizome.node.serving.ports.rest.PieceSender;
import io.rhizome.node.serving.ports.rest.RestErrors;
import io.rhizome.node.serving.ports.rest.RestGuard;
import io.rhizome.node.serving.ports.rest.RestRoutes;
import io.rhizome.node.serving.ports.rest.RestServer;
import io.rhizome.v1.UploadInfo;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Jobs over REST, below {@code /v1/jobs}, and their list for the console. */
public final class JobEndpoints {
  private static final String JOBS = "/v1/jobs";
  private static final String JOB = JOBS + "/{id}";
  private static final MediaType LINES = MediaType.parse("application/jsonl");

  private final RestRoutes routes;
  private final RestGuard guard;
  private final Dependencies parts;

  /**
   * The dependencies of job calls.
   *
   * @param inFlight accounts for partly received lines
   * @param body the size limit of a line and of an encoded item
   * @param blocking runs all job calls
   */
  record Dependencies(
      TenantJobs jobs,
      ServedModels served,
      InFlightBytes inFlight,
      SizeLimit body,
      RestErrors errors,
      Executor blocking) {}

  public JobEndpoints(RestRoutes routes, TenantJobs jobs, Executor threads) {
    this.routes = routes;
    this.guard = routes.guard();
    this.parts =
        new Dependencies(
            jobs, routes.served(), routes.inFlight(), routes.limit(), routes.errors(), threads);
  }

  public void add() {
    routes.adminGet(
        "jobs",
        routes
            .admin()
            .guarded(
                Permission.OBSERVE,
                (ctx, query) ->
                    CompletableFuture.supplyAsync(() -> listJobs(ctx), parts.blocking())));
    ServerBuilder server = routes.server();
    // The body may exceed the heap. Lines and jobs have their own limits.
    RestServer.at(server, JOBS, HttpMethod.POST)
        .maxRequestLength(0)
        .build(guard.of(Permission.INFER, this::submit));
    TenantJobs jobs = parts.jobs();
    add(
        server,
        HttpMethod.GET,
        JOBS,
        (ctx, caller) -> message(JobMessages.list(jobs.list(caller))));
    add(
        server,
        HttpMethod.GET,
        JOB,
        (ctx, caller) -> message(JobMessages.info(jobs.status(caller, new JobParams(ctx).id()))));
    add(server, HttpMethod.GET, JOB + "/upload", this::uploaded);
    add(server, HttpMethod.GET, JOB + "/results", this::results);
    add(
        server,
        HttpMethod.POST,
        JOB + "/cancel",
        (ctx, caller) -> message(JobMessages.info(jobs.cancel(caller, new JobParams(ctx).id()))));
    add(
        server,
        HttpMethod.POST,
        JOB + "/retry",
        (ctx, caller) -> message(JobMessages.info(jobs.retry(caller, new JobParams(ctx).id()))));
  }

  /** Lists the jobs of all tenants, except for anonymous callers, who see only their own. */
  private JsonNode listJobs(ServiceRequestContext ctx) {
    boolean anonymous = !AdminCalls.hasProof(ctx) && RestGuard.caller(ctx).role() == null;
    try {
      return MessageJson.of(
          JobMessages.list(
              anonymous
                  ? parts.jobs().list(RestGuard.caller(ctx))
                  : parts.jobs().listAllTenants()));
    } catch (JobException e) {
      throw new CompletionException(e);
    }
  }

  /** Produces the response to a call. */
  private interface Answer {
    HttpResponse to(ServiceRequestContext ctx, Caller caller) throws JobException, AccessException;
  }

  private void add(ServerBuilder server, HttpMethod method, String path, Answer answer) {
    HttpService service = (ctx, request) -> onThread(ctx, answer);
    RestServer.at(server, path, method)
        .build(RestServer.compressing(guard.of(Permission.INFER, service)));
  }

  private HttpResponse onThread(ServiceRequestContext ctx, Answer answer) {
    Caller caller = RestGuard.caller(ctx);
    ctx.setRequestTimeout(TimeoutMode.EXTEND, Jobs.OPENING_LIMIT);
    try {
      return HttpResponse.of(
          CompletableFuture.supplyAsync(
              () -> {
                try {
                  return answer.to(ctx, caller);
                } catch (JobException | AccessException | RuntimeException e) {
                  return RestErrors.respond(parts.errors().errorOf(e));
                }
              },
              parts.blocking()));
    } catch (RejectedExecutionException e) {
      return RestErrors.respond(RefusedException.tooManyCalls().error());
    }
  }

  private HttpResponse submit(ServiceRequestContext ctx, HttpRequest request) {
    JobSubmit submit = new JobSubmit(parts, ctx);
    request.subscribe(submit);
    return HttpResponse.of(submit.answer());
  }

  private HttpResponse uploaded(ServiceRequestContext ctx, Caller caller) throws JobException {
    int items = parts.jobs().uploaded(caller, new JobParams(ctx).id());
    return message(UploadInfo.newBuilder().setItems(items).build());
  }

  private HttpResponse results(ServiceRequestContext ctx, Caller caller) throws JobException {
    JobParams params = new JobParams(ctx);
    ResultPages pages =
        parts.jobs().results(caller, params.id(), params.firstItem(), params.failedOnly());
    PieceSender sender = new PieceSender(ctx, parts.blocking(), parts.jobs().resultMemory());
    JobResults results = new JobResults(pages, sender.hold());
    try {
      // Reads the first page now, so that a failure still becomes the status.
      var _ = results.readPage();
    } catch (JobException | RuntimeException e) {
      sender.hold().release();
      throw e;
    }
    return sender.send(
        ResponseHeaders.builder(HttpStatus.OK).contentType(LINES).build(),
        () -> nextIfAllowed(ctx, results));
  }

  /** A download has no time limit, so it can outlive its key. */
  private static byte @Nullable [] nextIfAllowed(ServiceRequestContext ctx, JobResults results)
      throws IOException, JobException {
    try {
      RestGuard.credentials(ctx).require(Permission.INFER);
    } catch (AccessException e) {
      throw new IOException(e.getMessage(), e);
    }
    return results.next();
  }

  static HttpResponse message(Message message) {
    return HttpResponse.of(HttpStatus.OK, MediaType.JSON, MessageJson.of(message).toString());
  }
}
