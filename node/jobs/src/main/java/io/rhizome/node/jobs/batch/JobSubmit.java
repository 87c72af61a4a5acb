// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.error.ServingException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.serving.api.VersionSuffix;
import io.rhizome.node.serving.api.json.BatchLine;
import io.rhizome.node.serving.api.json.InferRequestReader;
import io.rhizome.node.serving.api.json.JsonLines;
import io.rhizome.node.serving.api.json.RecordLines;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.node.serving.ports.rest.BodyUnpacker;
import io.rhizome.node.serving.ports.rest.RestErrors;
import io.rhizome.node.serving.ports.rest.RestGuard;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * Receives a job over HTTP, one item per line. More data is requested once the previous data is
 * stored. A client that is then idle for a minute is disconnected. Received items are always kept
 * for a resumed upload.
 */
final class JobSubmit implements Subscriber<HttpObject> {
  private static final Duration SILENCE_LIMIT = Duration.ofMinutes(1);

  private final JobEndpoints.Dependencies parts;
  private final ServiceRequestContext ctx;
  private final InFlightBytes.Hold hold;
  private final JsonLines<JobException> lines;
  private final BodyUnpacker unpacker;
  private final CompletableFuture<HttpResponse> answer = new CompletableFuture<>();

  /** The tail of the chain of steps, which run in order on the blocking executor. */
  private CompletableFuture<Void> work = CompletableFuture.completedFuture(null);

  private @Nullable Subscription subscription;
  private TenantJobs.@Nullable Submission submission;
  private @Nullable RecordLines records;

  JobSubmit(JobEndpoints.Dependencies parts, ServiceRequestContext ctx) {
    this.parts = parts;
    this.ctx = ctx;
    this.hold = parts.inFlight().receiving(this::onEvicted);
    this.lines = new JsonLines<>(this::add, parts.body(), hold);
    this.unpacker = new BodyUnpacker(ctx.request().headers(), ctx.alloc());
  }

  /** Returns the future response. */
  CompletableFuture<HttpResponse> answer() {
    return answer;
  }

  /** A step of the work. */
  private interface Step {
    void run() throws MalformedException, ServingException;
  }

  @Override
  public void onSubscribe(Subscription given) {
    subscription = given;
    // The wait for the job store has its own limit, and its error names the reason.
    ctx.clearRequestTimeout();
    RestErrors.setReceiving(ctx, true);
    then(() -> {
      BodyUnpacker.requireKnown(ctx.request().headers());
      JobParams params = new JobParams(ctx);
      var caller = RestGuard.caller(ctx);
      submission =
          parts
              .jobs()
              .submit(
                  caller, params.spec(parts.jobs(), caller), params.firstItem(), params.dryRun());
      requestMore(given);
    });
  }

  private void requestMore(Subscription from) {
    ctx.setRequestTimeout(TimeoutMode.SET_FROM_NOW, SILENCE_LIMIT);
    from.request(1);
  }

  @Override
  public void onNext(HttpObject object) {
    ctx.clearRequestTimeout();
    Subscription from = subscription;
    byte[] part = {};
    if (object instanceof HttpData data) {
      try (data) {
        part = data.array();
        hold.received(part.length);
      }
    }
    byte[] taken = part;
    then(() -> {
      unpacker.unpack(taken, lines::feed);
      begun().flush();
      if (from != null) {
        requestMore(from);
      }
    });
  }

  private void add(int number, byte[] line)
      throws MalformedException, RefusedException, JobException {
    int most = parts.body().bytes();
    InFlightBytes.Hold made = parts.inFlight().hold();
    try {
      ModelInferRequest request = readItem(number, line, made);
      if (request == null) {
        return;
      }
      int bytes = request.getSerializedSize();
      if (bytes > most) {
        throw RefusedException.tooLarge(
            "an item has more than %d bytes (%s)".formatted(most, parts.body().by()));
      }
      RefusedException.reserveOrThrow(made, bytes);
      begun().add(request.toByteArray());
    } catch (MalformedException e) {
      throw new MalformedException("line " + number + ": " + e.getMessage(), e);
    } finally {
      made.release();
    }
  }

  private @Nullable ModelInferRequest readItem(int number, byte[] line, InFlightBytes.Hold made)
      throws MalformedException, RefusedException {
    MediaType type = ctx.request().contentType();
    if (type != null && type.subtype().equals("csv")) {
      return records().readCsv(number, line, made);
    }
    if (BatchLine.is(line)) {
      return BatchLine.read(line).request();
    }
    return RecordLines.isRecord(line)
        ? records().readObject(line, made)
        : InferRequestReader.read(line, line.length, parts.body().bytes(), made).request().build();
  }

  /**
   * Asks for the model's inputs at the first record. The submission has authorized the model.
   * Blocks.
   */
  private RecordLines records() throws MalformedException {
    if (records == null) {
      ModelKey wanted =
          VersionSuffix.read(
              parts.served(),
              ctx.queryParams().get("model", ""),
              ctx.queryParams().get("version", "").replaceFirst("^0$", ""));
      String model = wanted.model();
      String version = VersionSuffix.text(wanted.version());
      try {
        records =
            parts
                .served()
                .metadata(model, version)
                .thenCombine(parts.served().parameters(model, version), RecordLines::new)
                .join();
      } catch (CompletionException e) {
        throw new MalformedException(
            "inputs is missing, and a record needs a model that is served: "
                + parts.errors().errorOf(e).message(),
            e);
      }
    }
    return records;
  }

  private void onEvicted() {
    then(() -> {
      throw new RefusedException(ServingError.memoryFull(hold));
    });
  }

  private TenantJobs.Submission begun() {
    TenantJobs.Submission begun = submission;
    if (begun == null) {
      throw new IllegalStateException("a submission begins before its items");
    }
    return begun;
  }

  @Override
  public void onComplete() {
    ctx.clearRequestTimeout();
    then(() -> {
      unpacker.end(lines::feed);
      lines.end();
      if (records != null) {
        records.end();
      }
      HttpResponse accepted = JobEndpoints.message(JobMessages.info(begun().accept()));
      end();
      answer.complete(accepted);
    });
  }

  @Override
  public void onError(Throwable failure) {
    then(() -> fail(failure));
  }

  /** Runs a step after all previous steps have succeeded. */
  private void then(Step step) {
    work =
        work.thenRunAsync(
            () -> {
              if (answer.isDone()) {
                return;
              }
              try {
                // An upload has no time limit, so it can outlive its key.
                RestGuard.credentials(ctx).require(Permission.INFER);
                step.run();
              } catch (ServingException | MalformedException | RuntimeException e) {
                fail(e);
              }
            },
            parts.blocking());
    var _ =
        work.whenComplete((done, failure) -> {
          if (failure != null) {
            fail(failure);
          }
        });
  }

  private void fail(Throwable failure) {
    end();
    // Request no more data. The server discards whatever arrives after the response.
    answer.complete(RestErrors.respond(parts.errors().errorOfBody(busy(failure))));
  }

  /** Maps an executor rejection to an overload error. */
  private static Throwable busy(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof RejectedExecutionException ? RefusedException.tooManyCalls() : failure;
  }

  private void end() {
    lines.close();
    unpacker.close();
    TenantJobs.Submission begun = submission;
    if (begun != null) {
      begun.close();
    }
  }
}
