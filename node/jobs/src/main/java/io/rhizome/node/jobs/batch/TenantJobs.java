// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.jobs.DailyWindow;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.ResultPages;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.VersionSuffix;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.text.Durations;
import io.rhizome.text.Excerpt;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/**
 * A tenant's view of the site's jobs. A job belongs to the tenant that submitted it and is
 * invisible to others. Thread-safe. Blocks like {@link Jobs}, so never call it on an event loop.
 */
public final class TenantJobs {
  private static final long HEAP_SHARE_OF_RESULTS = 8;

  private static final String DRY_RUN_ID = "dry-run";

  private final Jobs jobs;
  private final Access access;
  private final ModelNames names;
  private final UnaryOperator<String> meshName;
  private final ToLongFunction<String> embedderVersion;
  private final JobQuota places;

  /** Separate from request memory, so that readers of results may wait but never starve. */
  private final InFlightBytes resultMemory;

  private final NodeRuntime runtime;

  /**
   * Creates the view.
   *
   * @param access authorizes models and counts submissions as requests
   * @param names resolves model aliases
   * @param meshName maps an engine's own name for a model to the mesh name
   * @param embedderVersion returns the current version of a stored embedder's name, and 0 for any
   *     other name; may block
   */
  public TenantJobs(
      Jobs jobs,
      Access access,
      ModelNames names,
      UnaryOperator<String> meshName,
      ToLongFunction<String> embedderVersion,
      NodeRuntime runtime) {
    this.jobs = jobs;
    this.access = access;
    this.names = names;
    this.meshName = meshName;
    this.embedderVersion = embedderVersion;
    this.runtime = runtime;
    resultMemory =
        new InFlightBytes(Runtime.getRuntime().maxMemory() / HEAP_SHARE_OF_RESULTS, runtime::nanos);
    this.places = new JobQuota(jobs, access);
  }

  /** A job upload, which counts as one request of its tenant until closed. */
  public static final class Submission implements AutoCloseable {
    private final Jobs.Upload upload;
    private final JobQuota.Slot place;
    private final Access.Permit permit;
    private final AtomicBoolean closed = new AtomicBoolean();

    private Submission(Jobs.Upload upload, JobQuota.Slot place, Access.Permit permit) {
      this.upload = upload;
      this.place = place;
      this.permit = permit;
    }

    /** See {@link Jobs.Upload#add}. */
    public void add(byte[] item) throws JobException {
      upload.add(item);
    }

    /** See {@link Jobs.Upload#flush}. */
    public void flush() throws JobException {
      upload.flush();
    }

    /** See {@link Jobs.Upload#accept}. */
    public JobStatus accept() throws JobException {
      place.check();
      return upload.accept();
    }

    /** See {@link Jobs.Upload#close}. Idempotent. */
    @Override
    public void close() {
      if (closed.compareAndSet(false, true)) {
        upload.close();
        place.close();
        permit.end();
      }
    }
  }

  /** Parses a job id. */
  public static JobId id(String text) throws JobException {
    try {
      return new JobId(text);
    } catch (IllegalArgumentException e) {
      throw invalid(e);
    }
  }

  /**
   * Parses a job's placement options.
   *
   * @param objective empty for the default
   * @param window empty for any time of day
   * @param finishBy a duration from now or an instant; empty for none
   */
  public JobPlacement placement(String objective, String window, boolean onMains, String finishBy)
      throws JobException {
    try {
      return new JobPlacement(
          objective.isEmpty() && !finishBy.isEmpty()
              ? JobPlacement.Objective.COST
              : JobPlacement.Objective.parse(objective),
          window.isEmpty() ? Optional.empty() : Optional.of(DailyWindow.parse(window)),
          onMains,
          finishBy.isEmpty() ? Optional.empty() : Optional.of(finishBy(finishBy)));
    } catch (IllegalArgumentException e) {
      throw invalid(e);
    }
  }

  private Instant finishBy(String text) {
    try {
      return Durations.parse(text)
          .map(jobs.now()::plus)
          .orElseGet(() -> OffsetDateTime.parse(text).toInstant().truncatedTo(ChronoUnit.MILLIS));
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(
          "finish_by: expected a duration such as 90m, or a time such as 2027-03-01T06:00:00Z, not "
              + Excerpt.of(text),
          e);
    }
  }

  /** Returns the id under which a submission is read. A dry run must have none of its own. */
  static String submittedId(String id, boolean dryRun) throws JobException {
    if (dryRun && !id.isEmpty()) {
      throw new JobException(
          JobException.Code.INVALID, "id: a dry run creates no job; leave it out");
    }
    return dryRun ? DRY_RUN_ID : id;
  }

  private void checkFinishBy(JobSpec spec) throws JobException {
    if (spec.placement().finishBy().isEmpty()) {
      return;
    }
    Instant now = jobs.now().truncatedTo(ChronoUnit.SECONDS);
    Instant by = spec.placement().finishBy().get();
    if (by.isBefore(now)) {
      throw new JobException(
          JobException.Code.INVALID,
          "finish_by: %s has passed; this site's time is %s".formatted(by, now));
    }
    if (by.isAfter(now.plus(365, ChronoUnit.DAYS))) {
      throw new JobException(
          JobException.Code.INVALID,
          "finish_by: %s is more than 365 days away; name an earlier time"
              .formatted(by.truncatedTo(ChronoUnit.SECONDS)));
    }
  }

  /**
   * Creates a job spec with the caller's tenant and origin.
   *
   * @param expires truncated to seconds; zero for the default
   */
  public static JobSpec spec(
      Caller caller,
      String id,
      String model,
      long version,
      int priority,
      Duration expires,
      JobPlacement placement)
      throws JobException {
    try {
      return new JobSpec(
          new JobId(id),
          caller.tenant(),
          model,
          version,
          priority,
          expires.isZero() ? JobSpec.DEFAULT_EXPIRES : expires.truncatedTo(ChronoUnit.SECONDS),
          new JobSource(caller.origin(), ""),
          placement);
    } catch (IllegalArgumentException e) {
      throw invalid(e);
    }
  }

  private static JobException invalid(IllegalArgumentException e) {
    return new JobException(JobException.Code.INVALID, String.valueOf(e.getMessage()), e);
  }

  /** Checks that the tenant may use the model, then calls {@link Jobs#upload} or its dry run. */
  public Submission submit(Caller caller, JobSpec asked, int firstItem, boolean dryRun)
      throws JobException, AccessException {
    if (firstItem < 0) {
      throw new JobException(JobException.Code.INVALID, "first_item: items count from 0");
    }
    JobSpec spec = withMeshName(asked);
    Access.Permit permit = admit(caller, spec);
    try {
      requirePriority(caller, spec.priority());
      checkFinishBy(spec);
      return dryRun
          ? new Submission(jobs.dryRun(spec), JobQuota.Slot.NONE, permit)
          : submit(caller, pinned(spec.withId(named(caller, spec.id()))), firstItem, permit);
    } catch (JobException | RuntimeException e) {
      permit.end();
      throw e;
    }
  }

  private JobSpec withMeshName(JobSpec asked) throws JobException {
    try {
      ModelKey wanted = VersionSuffix.split(meshName.apply(asked.model()), asked.version());
      return asked.withModel(wanted.model(), wanted.version());
    } catch (MalformedException e) {
      throw new JobException(JobException.Code.INVALID, String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Gives the job of an embedder the current version, so that no switch mixes its vectors. Other
   * jobs follow their name, and so outlive an unload of the old version. A repeated submission gets
   * the version of the first, because the name may have moved.
   */
  private JobSpec pinned(JobSpec spec) throws JobException {
    long version = spec.version() == 0 ? embedderVersion.applyAsLong(spec.model()) : 0;
    if (version == 0) {
      return spec;
    }
    try {
      return spec.withModel(spec.model(), jobs.status(spec.id()).job().spec().version());
    } catch (JobException e) {
      if (e.code() != JobException.Code.NOT_FOUND && e.code() != JobException.Code.UNAVAILABLE) {
        throw e;
      }
      return spec.withModel(spec.model(), version);
    }
  }

  private Submission submit(Caller caller, JobSpec spec, int firstItem, Access.Permit permit)
      throws JobException {
    JobQuota.Slot place = places.reserveSlot(caller, spec.id());
    try {
      return new Submission(jobs.upload(spec, firstItem), place, permit);
    } catch (JobException | RuntimeException e) {
      place.close();
      throw e;
    }
  }

  /** Resolves a job name within the caller's tenant. */
  private JobId named(Caller caller, JobId name) {
    return jobs.resolveId(caller.tenant(), name);
  }

  private Access.Permit admit(Caller caller, JobSpec spec) throws JobException, AccessException {
    ModelNames.Target target =
        names
            .resolve(spec.model(), spec.version(), runtime.random())
            .orElseThrow(() ->
                new JobException(
                    JobException.Code.NOT_FOUND,
                    "policy does not give the name '%s' to version %d"
                        .formatted(spec.model(), spec.version())));
    access.requireModel(caller.tenant(), target.names());
    return access.admit(caller);
  }

  private void requirePriority(Caller caller, int priority) throws JobException {
    int most = access.maxJobPriority(caller);
    if (priority > most) {
      throw new JobException(
          JobException.Code.INVALID,
          "priority: jobs of tenant '%s' may have %d at most, not %d"
              .formatted(caller.tenant(), most, priority));
    }
  }

  /** See {@link Jobs#expectUpload}. */
  void expectUpload() {
    jobs.expectUpload();
  }

  /** See {@link Jobs#uploaded}. */
  public int uploaded(Caller caller, JobId id) throws JobException {
    return jobs.uploaded(named(caller, id), caller.tenant());
  }

  /** Lists the caller's jobs, ordered by name. */
  public List<JobStatus> list(Caller caller) throws JobException {
    return jobs.list().stream()
        .filter(status -> owns(caller, status))
        .sorted(Comparator.comparing(status -> status.job().id().name()))
        .toList();
  }

  /** Lists the jobs of all tenants, for viewers and operators. */
  public List<JobStatus> listAllTenants() throws JobException {
    return jobs.list();
  }

  /** See {@link Jobs#status}. */
  public JobStatus status(Caller caller, JobId id) throws JobException {
    JobStatus status = jobs.status(named(caller, id));
    if (!owns(caller, status)) {
      throw JobException.unknown(id);
    }
    return status;
  }

  /**
   * Returns the results starting at item {@code first}.
   *
   * @param failedOnly whether to return only failed items
   */
  public ResultPages results(Caller caller, JobId id, int first, boolean failedOnly)
      throws JobException {
    if (first < 0) {
      throw new JobException(JobException.Code.INVALID, "first_item: items count from 0");
    }
    Job job = status(caller, id).job();
    return new ResultPages(jobs, job.id(), first, job.items(), failedOnly);
  }

  /** Returns the memory budget for results being read. */
  public InFlightBytes resultMemory() {
    return resultMemory;
  }

  /** See {@link Jobs#cancel}. */
  public JobStatus cancel(Caller caller, JobId id) throws JobException {
    return jobs.cancel(status(caller, id).job().id());
  }

  /** Checks the tenant's model access and job limit again, then calls {@link Jobs#retry}. */
  public JobStatus retry(Caller caller, JobId id) throws JobException, AccessException {
    JobSpec spec = status(caller, id).job().spec();
    admit(caller, spec).end();
    JobQuota.Slot place = places.reserveSlot(caller, spec.id());
    try {
      return jobs.retry(spec.id());
    } finally {
      place.close();
    }
  }

  private static boolean owns(Caller caller, JobStatus status) {
    return status.job().spec().tenant().equals(caller.tenant());
  }
}
